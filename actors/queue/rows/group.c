/* A topic opened in a reducer (message_store.c: its messages; message_state.c: where they are in a group). */
#include "actors/queue/rows/group.h"

#include "actors/queue/rows/fork_report.h"
#include "actors/queue/rows/message_rows.h"
#include "actors/queue/rows/recent_acks.h"
#include "actors/queue/rows/returned.h"

const char *const death_names[] = {"", "attempts", "buried", "undeliverable", "failed", NULL};
const char *const tenant_orders[] = {"round_robin", "fewest_in_flight", NULL};

/* ---- opening and saving ---- */

static enum err open_state(struct queue *queue, struct command_context *ctx, uint64_t tid)
{
    struct bytes name;
    queue->ctx = ctx;
    queue->rows = ctx->rows;
    queue->tid = tid;
    TRY(topic_state_find(ctx->rows, tid, &queue->state, &name));
    queue->name = arena_copy(ctx->arena, name);
    return OK;
}

enum err queue_open(struct queue *queue, struct command_context *ctx, struct bytes name)
{
    struct bytes packed;
    *queue = (struct queue){0};
    TRY(rows_get(ctx->rows, TABLE_TOPIC, name, &packed));
    TRY(field_unpack(topic_fields, arena_copy(ctx->arena, packed), &queue->topic));
    return open_state(queue, ctx, (uint64_t)queue->topic.tid) == OK ? OK : ERR_CORRUPT;
}

enum err queue_open_tid(struct queue *queue, struct command_context *ctx, uint64_t tid)
{
    struct bytes packed;
    *queue = (struct queue){0};
    TRY(open_state(queue, ctx, tid));
    TRY(rows_get(ctx->rows, TABLE_TOPIC, queue->name, &packed));
    budget_spend_bytes(ctx, packed.len);
    return field_unpack(topic_fields, arena_copy(ctx->arena, packed), &queue->topic);
}

static size_t stored_size(const struct queue_group_state *state)
{
    const struct tenant_control *own = &state->tenant_control;
    if (state->has_forks != 0) {
        return sizeof *state;
    }
    if ((own->order | own->load | own->paused | own->held_until | own->in_backoff) != 0) {
        return offsetof(struct queue_group_state, has_forks);
    }
    if (state->tenants.seen != 0 || state->tenants.counts.rows != 0 || state->tenants.limits.rate_window_ms != 0) {
        return offsetof(struct queue_group_state, tenant_control);
    }
    if (state->control.version != 0) {
        return offsetof(struct queue_group_state, rate.slots) + state->rate.len * sizeof *state->rate.slots;
    }
    if ((state->note_bytes | state->consumer_names) != 0) {
        return offsetof(struct queue_group_state, control);
    }
    bool has_grown = (state->receipts_from | state->revoked | state->last_errors) != 0;
    return has_grown ? offsetof(struct queue_group_state, note_bytes)
                     : offsetof(struct queue_group_state, receipts_from);
}

void queue_group_row_add(struct buf *row, const struct queue_group_state *state, struct bytes name)
{
    state_row_add(row, state, stored_size(state), name);
}

enum err queue_group_row_read(struct bytes row, struct queue_group_state *out, struct bytes *out_name)
{
    return state_row_read(row, out, sizeof *out, out_name) && out->rate.len <= RATE_SLOTS ? OK : ERR_CORRUPT;
}

static enum err put_group(struct queue *queue, const struct queue_group *group)
{
    struct queue_key key = queue_group_key(queue->tid, group->gid, ROW_GROUP);
    struct buf value = {0};
    queue_group_row_add(&value, &group->state, group->name);
    enum err err = rows_put(queue->rows, TABLE_QUEUE_GROUP, key_of(&key), buf_bytes(&value));
    buf_free(&value);
    return err;
}

enum err queue_save(struct queue *queue)
{
    TRY(message_rows_save(queue));
    TRY(fork_report_save(queue));
    for (struct queue_group *group = queue->groups; group != NULL; group = group->next) {
        TRY(group->unsaved_acks != NULL ? recent_acks_save(queue, group) : OK);
        if (group->changed) {
            TRY(put_group(queue, group));
            TRY(drops_save(queue, group));
            group->changed = false;
        }
    }
    if (queue->changed) {
        TRY(topic_state_put(queue->rows, queue->tid, &queue->state, queue->name));
        queue->changed = false;
    }
    job_changes_touch(&queue->job_changes, queue->ctx, queue->tid);
    if (queue->touched) {
        context_touch(queue->ctx, topic_watch_id(queue->name));
        queue->touched = false;
    }
    return OK;
}

/* ---- groups ---- */

enum err queue_group_find(struct rows *rows, uint64_t tid, uint32_t gid, struct queue_group_state *out,
                          struct bytes *out_name)
{
    struct queue_key key = queue_group_key(tid, gid, ROW_GROUP);
    struct bytes value;
    TRY(rows_get(rows, TABLE_QUEUE_GROUP, key_of(&key), &value));
    return queue_group_row_read(value, out, out_name);
}

enum err queue_group_find_gid(struct rows *rows, uint64_t tid, struct bytes name, uint32_t *out)
{
    struct queue_key key = queue_key(tid, ROW_GROUP_NAME);
    struct bytes value;
    key_bytes_add(&key, name);
    TRY(rows_get(rows, TABLE_QUEUE, key_of(&key), &value));
    if (value.len != sizeof *out) {
        return ERR_CORRUPT;
    }
    memcpy(out, value.ptr, sizeof *out);
    return OK;
}

static struct queue_group *add_group(struct queue *queue, uint32_t gid, struct bytes name)
{
    struct queue_group *group = arena_zalloc(queue->ctx->arena, sizeof *group);
    group->gid = gid;
    group->name = arena_copy(queue->ctx->arena, name);
    group->next = queue->groups;
    queue->groups = group;
    return group;
}

enum err queue_group_load(struct queue *queue, uint32_t gid, struct queue_group **out)
{
    struct queue_group_state state;
    struct bytes name;
    for (struct queue_group *group = queue->groups; group != NULL; group = group->next) {
        if (group->gid == gid) {
            *out = group;
            return OK;
        }
    }
    TRY(queue_group_find(queue->rows, queue->tid, gid, &state, &name));
    budget_spend(queue->ctx, 3); /* its name and its row, which may be written too */
    *out = add_group(queue, gid, name);
    (*out)->state = state;
    return OK;
}

enum err queue_group_named(struct queue *queue, struct bytes name, struct queue_group **out)
{
    uint32_t gid;
    for (struct queue_group *group = queue->groups; group != NULL; group = group->next) {
        if (bytes_eq(group->name, name)) {
            *out = group;
            return OK;
        }
    }
    TRY(queue_group_find_gid(queue->rows, queue->tid, name, &gid));
    return queue_group_load(queue, gid, out);
}

enum err queue_group_insert(struct queue *queue, struct bytes name, struct queue_group **out)
{
    struct queue_key key = queue_key(queue->tid, ROW_GROUP_NAME);
    uint32_t gid = ++queue->state.next_gid;
    key_bytes_add(&key, name);
    TRY(rows_put(queue->rows, TABLE_QUEUE, key_of(&key), bytes_of(&gid, sizeof gid)));
    struct queue_group *group = add_group(queue, gid, name);
    group->state = (struct queue_group_state){.start = queue->state.first,
                                              .cursor = queue->state.first,
                                              .passed = queue->state.available - queue->state.retained,
                                              .created_at = queue->ctx->now_ms,
                                              .active_at = queue->ctx->now_ms};
    group->changed = true;
    queue->state.groups++;
    queue->changed = true;
    queue->touched |= queue->state.retained > 0; /* consumers of a deleted group with this name may still wait */
    *out = group;
    return OK;
}

enum err queue_all_groups(struct queue *queue)
{
    struct queue_key key = queue_key(queue->tid, ROW_GROUP_NAME);
    size_t prefix = key.len;
    struct bytes found, value;
    enum err err;
    while (!queue->all && (err = queue_seek_ge(queue->rows, TABLE_QUEUE, &key, prefix, &found, &value)) == OK) {
        struct queue_group *group;
        uint32_t gid;
        if (value.len != sizeof gid) {
            return ERR_CORRUPT;
        }
        memcpy(&gid, value.ptr, sizeof gid);
        key.len = prefix;
        key_bytes_add(&key, bytes_of(found.ptr + prefix, found.len - prefix));
        key_bytes_add(&key, bytes_of("", 1)); /* the next one */
        TRY(queue_group_load(queue, gid, &group));
    }
    if (!queue->all && err != ERR_NOT_FOUND) {
        return err;
    }
    queue->all = true;
    return OK;
}

static struct queue_key resume_key(const struct queue *queue, const struct queue_group *group)
{
    struct queue_key key = time_key(group->state.paused_until, TIME_RESUME, queue->tid);
    key_u32(&key, group->gid);
    return key;
}

enum err queue_resume_at(struct queue *queue, struct queue_group *group, int64_t at)
{
    struct queue_key key = resume_key(queue, group);
    if (group->state.paused_until != 0) {
        TRY(rows_del(queue->rows, TABLE_QUEUE_TIME, key_of(&key)));
    }
    group->state.paused_until = at;
    group->changed = true;
    key = resume_key(queue, group);
    return at == 0 ? OK : rows_put(queue->rows, TABLE_QUEUE_TIME, key_of(&key), BYTES_NONE);
}

/* ---- coalesced commands ---- */

bool queue_is_refusal(enum err err)
{
    return err == ERR_FORBIDDEN || err == ERR_LIMIT_REACHED || err == ERR_TOPIC_FULL || err == ERR_BAD_REQUEST ||
           err == ERR_IDEMPOTENCY_KEY_REUSE || err == ERR_OVERLOADED || err == SURVEY_NEEDED || err == SETTINGS_CHANGED;
}

enum err queue_reduce_joined(struct command_context *ctx, const struct coalesced *in,
                             enum err (*one)(struct queue *queue, const struct caller *caller, struct bytes item,
                                             struct buf *out),
                             struct reply *reply)
{
    struct bytes rest = in->items, item;
    struct caller caller;
    struct queue queue;
    struct buf part = {0};
    enum err opened = queue_open(&queue, ctx, ctx->key), failed = OK;
    if (opened != OK && opened != ERR_NOT_FOUND) {
        return opened;
    }
    queue.may_defer = true;
    if (in->continuation.len > 0) {
        queue.continuation = bytes_of(in->continuation.ptr + 1, in->continuation.len - 1);
    }
    while (failed == OK && coalesced_next(&rest, &caller, &item)) {
        part.len = 0;
        enum err err =
            budget_is_spent(ctx) ? COALESCED_DEFERRED : one(opened == OK ? &queue : NULL, &caller, item, &part);
        if (err == OK || err == COALESCED_DEFERRED) {
            coalesced_answer(reply, err, buf_bytes(&part));
        } else if (opened != OK || queue_is_refusal(err)) {
            coalesced_answer(reply, err, queue.refusal);
            queue.refusal = BYTES_NONE;
        } else {
            failed = err == ERR_NOT_FOUND ? ERR_CORRUPT : err; /* all rows of a topic that is there must be there */
        }
    }
    buf_free(&part);
    TRY(failed);
    return opened == OK ? queue_save(&queue) : OK;
}
