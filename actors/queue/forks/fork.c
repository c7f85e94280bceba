/* DO_FORK, and what the other commands must know of a parent. */
#include "actors/queue/forks/fork.h"

#include "actors/events/relay.h"

enum { BATCH_UNITS = 4, CHILD_JSON_BYTES = 72 /* a child in a delivery, without its two names */ };
_Static_assert(BUDGET_UNITS / BATCH_UNITS + LIMIT_FORK_CHILDREN <= RELAY_SENDS, "all forks of one command can send");

const struct field fork_batch_fields[] = {FIELD_BLOB(1, fork_batch, topic, LIMIT_TOPIC_BYTES),
                                          FIELD_BLOB(2, fork_batch, group, LIMIT_TOPIC_BYTES),
                                          FIELD_INT(3, fork_batch, partition, 1, ID_PARTITION_MAX, 0),
                                          FIELD_INT(4, fork_batch, shards, 1, ID_PARTITION_MAX, 0),
                                          FIELD_INT(5, fork_batch, units, 1, BUDGET_UNITS, 0),
                                          FIELD_BLOB(6, fork_batch, indexes, 0),
                                          FIELD_BLOB(7, fork_batch, messages, 0),
                                          FIELD_BLOB(8, fork_batch, link, 0),
                                          FIELD_ID(9, fork_batch, owner, 0),
                                          FIELD_ID(10, fork_batch, account, 0),
                                          FIELD_INT(11, fork_batch, role, 0, ROLE_ADMIN, 0),
                                          FIELDS_END};
const struct field fork_command_fields[] = {
    FIELD_BLOB(1, fork_command, group, LIMIT_TOPIC_BYTES),
    FIELD_BLOB(2, fork_command, receipt, 0),
    FIELD_OBJECTS(3, fork_command, batches, fork_batch_fields, struct fork_batch, 0, LIMIT_FORK_CHILDREN, 0),
    FIELD_INT(4, fork_command, timeout_ms, 0, LIMIT_RETENTION_MS, 0),
    FIELD_OBJECT(5, fork_command, fork, fork_state_fields, 0),
    FIELDS_END};

/* The arrival relies on this: each message gets the topic's next number. */
static bool is_valid_batch(const struct command_context *ctx, struct fork_batch batch)
{
    struct publish_head head;
    struct queue_message message;
    size_t count = 0;
    for (; batch.messages.len > 0; count++) {
        if (!publish_next(&batch.messages, &head, &message) || head.has_dedup != 0 || head.delay_ms != 0 ||
            head.deliver_at != 0 || (message.flags & QUEUE_MESSAGE_UNIQUE) != 0) {
            return false;
        }
    }
    return count * FORK_INDEX_BYTES == batch.indexes.len && topic_name_is_good(batch.topic) &&
           topic_name_is_good(batch.group) && batch.partition >= 1 && batch.partition <= ctx->partitions;
}

static bool is_valid(const struct command_context *ctx, const struct fork_command *in)
{
    struct fork_target targets[LIMIT_FORK_TARGETS];
    struct bytes rest = in->batches, packed;
    for (size_t i = 0; field_objects_next(&rest, &packed); i++) {
        struct fork_batch batch = {0};
        if (i == LIMIT_FORK_CHILDREN || field_unpack(fork_batch_fields, packed, &batch) != OK ||
            !is_valid_batch(ctx, batch)) {
            return false;
        }
    }
    return fork_targets_read(&in->fork, targets) == OK;
}

/* Settles the receipt as a release until the deadline, and appends the result. A fork without children waits too,
 * because that renews the job's retention. */
static enum err release_parent(struct queue *queue, const struct caller *caller, const struct fork_command *in,
                               const struct receipt *receipt, struct buf *out)
{
    const struct settle_ask release = {.verb = SETTLE_RELEASE,
                                       .name_len = (uint32_t)in->group.len,
                                       .ms = in->timeout_ms > 0 ? in->timeout_ms : queue->topic.retention_ms,
                                       .priority = -1};
    const struct settle_one one = {
        .gid = receipt->gid, .smallest = receipt->smallest, .id = receipt->id, .number = receipt->number};
    struct buf item = {0};
    buf_add(&item, &release, sizeof release);
    buf_add_bytes(&item, in->group);
    buf_add(&item, &one, sizeof one);
    enum err err = settle_item(queue, caller, buf_bytes(&item), out);
    buf_free(&item);
    return err;
}

static enum err store_fork(struct queue *queue, struct queue_group *group, const struct receipt *receipt,
                           struct fork_state fork)
{
    struct fork_state previous;
    struct job_note note;
    TRY(job_note_find(queue->rows, queue->tid, group->gid, receipt->number, &note));
    TRY(fork_state_read(&note, &previous));
    FORK_SET(&fork, step, previous.step + 1);
    FORK_SET(&fork, delivery, (int64_t)receipt->id);
    return fork_state_store(queue, group, receipt->number, note, &fork);
}

static enum err make_link(struct queue *queue, const struct queue_group *group, const struct receipt *receipt,
                          struct bytes *out)
{
    struct queue_message parent;
    struct buf packed = {0};
    TRY(queue_message_load(queue, receipt->number, &parent));
    const struct fork_link link = {.set.has = field_bit(FORK_LINK_FIELDS) - 1,
                                   .partition = queue->ctx->partition,
                                   .tid = (int64_t)queue->tid,
                                   .gid = group->gid,
                                   .number = (int64_t)receipt->number,
                                   .delivery = (int64_t)receipt->id,
                                   .id = (int64_t)parent.id,
                                   .topic = queue->name,
                                   .group = group->name};
    field_pack(&packed, fork_link_fields, &link);
    *out = arena_copy(queue->ctx->arena, buf_bytes(&packed));
    buf_free(&packed);
    return OK;
}

static enum err send_children(struct queue *queue, const struct caller *caller, struct bytes link, struct bytes batches)
{
    struct bytes packed;
    while (field_objects_next(&batches, &packed)) {
        struct fork_batch batch = {0};
        struct buf parcel = {0};
        TRY(field_unpack(fork_batch_fields, packed, &batch));
        FORK_BATCH_SET(&batch, link, link);
        FORK_BATCH_SET(&batch, owner, queue->topic.owner);
        FORK_BATCH_SET(&batch, account, caller->account);
        FORK_BATCH_SET(&batch, role, caller->role);
        field_pack(&parcel, fork_batch_fields, &batch);
        budget_spend(queue->ctx, BATCH_UNITS + parcel.len / BUDGET_UNIT_BYTES);
        enum err err = relay_send_metered(queue->ctx, (unsigned)batch.partition, PARCEL_FORK_CHILDREN,
                                          buf_bytes(&parcel), (unsigned)batch.units);
        buf_free(&parcel);
        TRY(err);
    }
    return OK;
}

static enum err fork_item(struct queue *queue, const struct caller *caller, struct bytes item, struct buf *out)
{
    struct fork_command in = {0};
    struct queue_group *group;
    struct receipt receipt;
    struct pending pending;
    struct bytes link;
    if (queue == NULL) {
        return ERR_NOT_FOUND;
    }
    if (field_unpack(fork_command_fields, item, &in) != OK || !receipt_parse(in.receipt, &receipt) ||
        !is_valid(queue->ctx, &in) || queue->continuation.len > 0) {
        return ERR_BAD_REQUEST;
    }
    TRY(release_parent(queue, caller, &in, &receipt, out));
    if (out->ptr[0] != SETTLED_OK) {
        return OK;
    }
    TRY(queue_group_load(queue, receipt.gid, &group));
    enum err err = queue_group_pending(queue, group, receipt.number, &pending);
    if (err == ERR_NOT_FOUND) { /* the job was cancelled, or has expired, while it ran */
        out->ptr[0] = SETTLED_GONE;
        return OK;
    }
    TRY(err);
    TRY(store_fork(queue, group, &receipt, in.fork));
    if (fork_child_count(&in.fork) == 0) {
        return queue_group_wake(queue, group, receipt.number);
    }
    TRY(queue_group_unpend(queue, group, receipt.number, &pending));
    pending.flags |= PENDING_FORKED;
    TRY(queue_group_pend(queue, group, receipt.number, &pending));
    TRY(make_link(queue, group, &receipt, &link));
    return send_children(queue, caller, link, in.batches);
}

enum err fork_reduce(struct command_context *ctx, const void *in, struct reply *reply)
{
    return queue_reduce_joined(ctx, in, fork_item, reply);
}

static enum err find_fork(struct queue *queue, const struct queue_group *group, uint64_t number, struct fork_state *out)
{
    struct job_note note;
    TRY(fork_note_find(queue, group, number, &note));
    return fork_state_read(&note, out);
}

enum err fork_outdates_receipt(struct queue *queue, const struct queue_group *group, const struct settle_one *receipt,
                               bool *out)
{
    struct fork_state fork;
    TRY(find_fork(queue, group, receipt->number, &fork));
    *out = fork.step > 0 && receipt->id <= (uint64_t)fork.delivery;
    return OK;
}

enum err fork_add_delivery_bytes(struct queue *queue, const struct queue_group *group, uint64_t number, size_t *size)
{
    struct fork_target targets[LIMIT_FORK_TARGETS];
    struct fork_state fork;
    TRY(find_fork(queue, group, number, &fork));
    TRY(fork_targets_read(&fork, targets));
    *size += fork.data.len;
    for (size_t i = 0; i < fork_child_count(&fork); i++) {
        const struct fork_target *target = &targets[fork_slot_decode(fork.slots.ptr, i).target];
        *size += CHILD_JSON_BYTES + target->topic.len + target->group.len;
    }
    return OK;
}
