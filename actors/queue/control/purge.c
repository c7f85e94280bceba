/* The reducer and the procedure that purge a topic, in bounded commands. Messages that are published meanwhile stay. */
#include "actors/queue/control/purge.h"

#include "actors/features.h"
#include "actors/queue/reducers/routing_slip.h"

#define COUNT FIELD_INT(1, purge_step, count, 0, INT64_MAX, FIELD_REQUIRED)
const struct field purge_step_fields[] = {
    COUNT,
    FIELD_INT(2, purge_step, end, 0, INT64_MAX, 0),
    FIELD_INT(3, purge_step, from, 0, INT64_MAX, 0),
    FIELD_INT(4, purge_step, last, 0, INT64_MAX, 0),
    {FIELD_AT(TYPE_STRING, 5, purge_step, group, 0), .since = SQS_DELIVERY_SINCE},
    {FIELD_AT(TYPE_INT, 6, purge_step, smallest, 0), .max = INT64_MAX, .since = SQS_DELIVERY_SINCE},
    {FIELD_AT(TYPE_INT, 7, purge_step, delivery, 0), .max = INT64_MAX, .since = SQS_DELIVERY_SINCE},
    FIELDS_END};
const struct field topic_purged_fields[] = {COUNT, FIELDS_NAMED("TopicPurged")};
#define STEP_SET(member, value) FIELD_SET(purge_step_fields, step, struct purge_step, member, (int64_t)(value))

static bool has_time(const struct queue *queue)
{
    return queue->moves < LIMIT_QUEUE_DUE_MOVES && !budget_is_spent(queue->ctx);
}

/* These go first: one that becomes available meanwhile gets a new number, which `last` then covers. */
static enum err erase_delayed(struct queue *queue, struct purge_step *step)
{
    const struct queue_key key = queue_key(queue->tid, ROW_DELAYED);
    while (step->last == 0 && has_time(queue)) {
        struct bytes found, row;
        enum err err = queue_seek_ge(queue->rows, TABLE_QUEUE, &key, key.len, &found, &row);
        TRY(err == ERR_NOT_FOUND ? OK : err);
        uint64_t id = err == OK ? key_read_u64(found.ptr + key.len) : UINT64_MAX;
        if (id >= (uint64_t)step->end) {
            STEP_SET(from, queue->state.first);
            STEP_SET(last, queue->state.next);
            break;
        }
        queue->moves += 1 + queue_extra_work(queue->ctx, row.len);
        TRY(queue_delete_delayed(queue, id));
        STEP_SET(count, step->count + 1);
    }
    return OK;
}

static enum err erase_available(struct queue *queue, struct purge_step *step)
{
    while (step->from < step->last && has_time(queue)) {
        struct queue_message message;
        uint64_t number;
        enum err err = queue_message_seek(queue, (uint64_t)step->from, &number, &message);
        if (err != OK) {
            STEP_SET(from, step->last);
            return err == ERR_NOT_FOUND ? OK : err;
        }
        STEP_SET(from, number + 1);
        queue->moves += queue->state.groups / 4; /* each group is looked at */
        if (message.id < (uint64_t)step->end) {
            TRY(queue_erase_now(queue, number));
            STEP_SET(count, step->count + 1);
        } else {
            queue->moves += 1 + queue_extra_work(queue->ctx, message.body.len);
        }
    }
    return OK;
}

/* Dead letters that came back from another topic outlive their messages. */
static enum err erase_returned(struct queue *queue, const struct purge_step *step)
{
    static const struct dead_ask deletion = {.verb = DEAD_PURGE};
    TRY(queue_all_groups(queue));
    for (struct queue_group *group = queue->groups; group != NULL; group = group->next) {
        const struct queue_key key = queue_group_key(queue->tid, group->gid, ROW_RETURNED);
        while (group->state.returned > 0 && has_time(queue)) {
            struct bytes found, row;
            TRY(queue_seek_ge(queue->rows, TABLE_QUEUE_GROUP, &key, key.len, &found, &row));
            uint64_t number = key_read_u64(found.ptr + key.len);
            if (number >= (uint64_t)step->end) {
                break;
            }
            queue->moves += 1 + queue_extra_work(queue->ctx, row.len);
            TRY(routing_slip_settle_returned(queue, group, &deletion, number));
        }
    }
    return OK;
}

/* The receipts are not revoked, so a later acknowledgement succeeds. */
static enum err end_erased_leases(struct queue *queue, struct queue_group *group, struct delivery *delivery)
{
    size_t kept = 0;
    for (size_t i = 0; i < delivery->len; i++) {
        struct queue_message message;
        enum err err = queue_message_load(queue, delivery->entries[i].number, &message);
        if (err == OK) {
            delivery->entries[kept++] = delivery->entries[i];
            queue->moves++;
            continue;
        }
        TRY(err == ERR_NOT_FOUND ? OK : err);
        TRY(queue_group_give_back(queue, group, delivery_taken(&delivery->entries[i]), 0)); /* which drops it */
    }
    delivery->len = kept;
    return delivery_update(queue, group, delivery);
}

static enum err end_leases(struct queue *queue, struct purge_step *step)
{
    struct queue_group *group;
    enum err err = queue_group_named(queue, step->group, &group);
    while (err == OK && has_time(queue)) {
        struct queue_key key = queue_group_key(queue->tid, group->gid, ROW_DELIVERY);
        const size_t prefix = key.len;
        struct bytes found, row;
        struct delivery delivery;
        key_u64_add(&key, (uint64_t)step->smallest);
        key_u64_add(&key, (uint64_t)step->delivery);
        err = queue_seek_ge(queue->rows, TABLE_QUEUE_GROUP, &key, prefix, &found, &row);
        if (err != OK || key_read_u64(found.ptr + prefix) >= (uint64_t)step->last) {
            break;
        }
        TRY(delivery_open(queue, group->gid, key_read_u64(found.ptr + prefix),
                          key_read_u64(found.ptr + prefix + sizeof delivery.smallest), &delivery));
        STEP_SET(smallest, delivery.smallest);
        STEP_SET(delivery, delivery.id + 1);
        TRY(end_erased_leases(queue, group, &delivery));
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

static enum err purge_some(struct queue *queue, struct purge_step *step)
{
    if (step->end == 0) {
        STEP_SET(end, queue->state.next);
        TRY(queue_release_dedup_ids(queue));
    }
    TRY(erase_delayed(queue, step));
    TRY(erase_available(queue, step));
    TRY(erase_returned(queue, step));
    TRY(step->group.len > 0 ? end_leases(queue, step) : OK);
    if (has_time(queue)) {
        FIELD_CLEAR(purge_step_fields, step, struct purge_step, smallest);
        FIELD_CLEAR(purge_step_fields, step, struct purge_step, delivery);
        STEP_SET(end, 0);
        STEP_SET(from, 0);
        STEP_SET(last, 0);
    }
    return OK;
}

enum err purge_reduce(struct command_context *ctx, const void *raw, struct reply *reply)
{
    struct purge_step step = *(const struct purge_step *)raw;
    struct queue queue;
    TRY(queue_open(&queue, ctx, ctx->key));
    TRY(topic_allows(&queue.topic, &ctx->caller, USE_MANAGE) ? OK : ERR_FORBIDDEN);
    enum err err = purge_some(&queue, &step);
    TRY(err == ERR_NOT_FOUND ? ERR_CORRUPT : err); /* half of it may be written */
    reply_struct(reply, purge_step_fields, &step);
    return queue_save(&queue);
}

enum { PURGE_SEND = 2 };

static enum err purge_begin(struct procedure *p)
{
    const struct client *client = p->state;
    return client_require_all(p, client->handle.shards);
}

static enum err purge_send(struct procedure *p)
{
    struct purge_state *st = p->state;
    const struct purge_in *in = p->in;
    if (in->group.len > 0 && p->known >= SQS_DELIVERY_SINCE) {
        FIELD_SET(purge_step_fields, &st->step, struct purge_step, group, in->group);
    }
    procedure_command(p, KIND_QUEUE, QUEUE_DO_PURGE, client_address(p, st->client.shard), &st->step, false);
    return OK;
}

static enum err purge_sent(struct procedure *p)
{
    struct purge_state *st = p->state;
    struct purge_step step = {0}, total = {0};
    TRY(field_unpack(purge_step_fields, buf_bytes(&p->answer.body), &step));
    st->step = step;
    if (step.end != 0 || ++st->client.shard < st->client.handle.shards) {
        procedure_goto(p, PURGE_SEND);
        return OK;
    }
    FIELD_SET(topic_purged_fields, &total, struct purge_step, count, step.count);
    reply_struct(p->reply, topic_purged_fields, &total);
    return procedure_done(p);
}

const struct step purge_topic_steps[] = {{"find", client_find_to_manage, false},
                                         {"begin", purge_begin, false},
                                         {"send", purge_send, false},
                                         {"sent", purge_sent, false},
                                         {0}};
