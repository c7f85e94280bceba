/* Decides how long an erasure may wait for the next ones. */
#include "actors/queue/reducers/batched_erasure.h"

#include <sys/param.h>

#include "actors/features.h"
#include "actors/queue/limits.h"
#include "actors/queue/queue.h"
#include "actors/queue/reducers/dedup_rows.h"
#include "actors/queue/reducers/message_store.h"
#include "actors/queue/reducers/retention.h"
#include "actors/shared/erasure_time.h"

enum {
    BATCH_MESSAGES_MAX = 500, /* small ones, in a topic with few groups: one command can catch up on them */
    GROUPS_PER_MOVE = 2,
    BATCH_TIMES_MAX = 32 /* rows of TABLE_QUEUE_TIME that the alarm reads ahead */
};

/* ---- finished messages ---- */

/* Lowers *bound to the number of the group's first row of that type, from the number `from` on. */
static enum err lower_to_row(struct rows *rows, struct queue_key prefix, uint64_t from, uint64_t *bound)
{
    const size_t prefix_len = prefix.len;
    struct bytes key, value;
    key_u64_add(&prefix, from);
    const enum err err = queue_seek_ge(rows, TABLE_QUEUE_GROUP, &prefix, prefix_len, &key, &value);
    if (err == OK) {
        *bound = MIN(*bound, key_read_u64(key.ptr + prefix_len));
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

/* Dead letters do not count: neither retention nor a time to live affects them. */
static enum err lower_to_unfinished(struct rows *rows, uint64_t tid, const struct topic_state *topic, uint32_t gid,
                                    uint64_t from, uint64_t *bound)
{
    struct queue_group_state group;
    struct bytes name;
    TRY(queue_group_find(rows, tid, gid, &group, &name));
    if (group.passed < topic->available) {
        const bool is_in_order = topic->out_of_order == 0 && topic->tenants.subqueues == 0;
        *bound = MIN(*bound, is_in_order ? group.cursor : 0);
    }
    if (group.ready + group.waiting + group.parked > 0) { /* a parked run has only the row of its first message */
        TRY(lower_to_row(rows, queue_group_key(tid, gid, ROW_PENDING), group.parked > 0 ? 0 : from, bound));
    }
    return group.in_flight > 0 ? lower_to_row(rows, queue_group_key(tid, gid, ROW_DELIVERY), 0, bound) : OK;
}

/* Every group has finished the messages from `from` to before *out. It reads the saved rows, and no message. */
static enum err find_finished_end(struct rows *rows, uint64_t tid, uint64_t from, uint64_t *out)
{
    struct topic_state topic;
    struct bytes name, value;
    TRY(topic_state_find(rows, tid, &topic, &name));
    *out = topic.next;
    /* Without a group, a message holds its unique_id until it is erased. */
    struct walk walk = queue_rows(rows, TABLE_QUEUE, queue_key(tid, topic.groups > 0 ? ROW_GROUP_NAME : ROW_UNIQUE));
    enum err err = OK;
    while (*out > from && (err = walk_next(&walk, &name, &value)) == OK) {
        uint32_t gid;
        if (topic.groups == 0) {
            *out = 0;
            return OK;
        }
        TRY(value.len == sizeof gid ? OK : ERR_CORRUPT);
        memcpy(&gid, value.ptr, sizeof gid);
        TRY(lower_to_unfinished(rows, tid, &topic, gid, from, out));
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

/* ---- one time for each topic ---- */

enum err erasure_find_oldest(struct queue *queue, uint64_t *out_number, int64_t *out_end_ms)
{
    struct queue_message message;
    TRY(queue_message_seek(queue, MAX(queue->state.aged, queue->state.first), out_number, &message));
    *out_end_ms = message.available_at + queue->topic.retention_ms;
    return OK;
}

/* Lowers *due_ms to the end of the first message that may not wait: it is unfinished, or erasure_catch_up could not
 * reach it in one command. */
static enum err lower_to_batch_end(struct queue *queue, uint64_t number, uint64_t finished_end, int64_t *due_ms)
{
    for (uint64_t moves = 0;; number++) {
        struct queue_message message;
        const enum err err = queue_message_seek(queue, number, &number, &message);
        if (err != OK) {
            return err == ERR_NOT_FOUND ? OK : err;
        }
        const int64_t end_ms = message.available_at + queue->topic.retention_ms;
        moves += 1 + queue_extra_work(queue->ctx, queue_message_bytes(&message));
        moves += queue->state.groups / GROUPS_PER_MOVE;
        if (end_ms >= *due_ms || number >= finished_end || moves > BATCH_MESSAGES_MAX) {
            *due_ms = MIN(*due_ms, end_ms);
            return OK;
        }
    }
}

enum err erasure_schedule_retention(struct queue *queue, uint64_t number, int64_t end_ms)
{
    const int64_t now_ms = queue->ctx->now_ms;
    if (queue->ctx->known < BATCHED_ERASURE_SINCE || end_ms >= now_ms + ERASURE_INTERVAL_MS) {
        return queue_retain_at(queue, end_ms); /* after a gap there may be nothing to wait for */
    }
    uint64_t finished_end;
    TRY(queue_save(queue));
    TRY(find_finished_end(queue->rows, queue->tid, number, &finished_end));
    budget_spend(queue->ctx, 4 * (uint64_t)queue->state.groups);
    if (topic_keeps_unfinished(&queue->topic, queue->ctx->known)) { /* its age ends no job, so all may wait */
        finished_end = UINT64_MAX;
    }
    int64_t due_ms = MIN(erasure_time(end_ms), now_ms + queue->topic.retention_ms); /* a message may be yet to come */
    TRY(lower_to_batch_end(queue, number, finished_end, &due_ms));
    return queue_retain_at(queue, MAX(end_ms, due_ms));
}

static enum err catch_up_before(struct queue *queue, uint64_t end, uint64_t from, uint64_t *erased)
{
    const int64_t now_ms = queue->ctx->now_ms, due_ms = queue->state.retain_at;
    const uint64_t budget_start = queue->ctx->spent;
    if (queue->ctx->known < BATCHED_ERASURE_SINCE || due_ms == 0 || due_ms > now_ms + 2LL * ERASURE_INTERVAL_MS) {
        return OK;
    }
    for (unsigned count = 0;; count++) {
        uint64_t number;
        int64_t end_ms;
        bool is_kept;
        const enum err err = erasure_find_oldest(queue, &number, &end_ms);
        if (err != OK) {
            return err == ERR_NOT_FOUND ? OK : err;
        }
        if (end_ms > now_ms || number >= end || count > BATCH_MESSAGES_MAX ||
            budget_is_spent_since(queue->ctx, budget_start)) {
            return end_ms < due_ms ? queue_retain_at(queue, end_ms) : OK;
        }
        TRY(queue_age(queue, number, &is_kept));
        *erased += !is_kept && number >= from;
    }
}

enum err erasure_catch_up(struct queue *queue, uint64_t from, uint64_t *erased)
{
    return catch_up_before(queue, UINT64_MAX, from, erased);
}

/* An unfinished message whose alarm is merely late gets the longer retention. */
static enum err catch_up_on_finished(struct queue *queue)
{
    uint64_t finished_end, erased = 0;
    TRY(find_finished_end(queue->rows, queue->tid, MAX(queue->state.aged, queue->state.first), &finished_end));
    return catch_up_before(queue, finished_end, 0, &erased);
}

enum err erasure_prepare_settings(struct queue *queue, const struct topic *next)
{
    if (queue->ctx->known < BATCHED_ERASURE_SINCE) {
        return OK;
    }
    TRY(next->retention_ms > queue->topic.retention_ms ? catch_up_on_finished(queue) : OK);
    return next->dedup_window_ms > queue->topic.dedup_window_ms ? dedup_catch_up(queue) : OK;
}

/* ---- one time for each message ---- */

struct due_row {
    int64_t at_ms;
    uint8_t type;
    uint64_t tid, number;
};

static bool take_due_row(struct walk *walk, struct due_row *out)
{
    enum { TYPE_AT = 8, TID_AT = 9, NUMBER_AT = 17 };
    struct bytes key, value;
    if (walk_next(walk, &key, &value) != OK) {
        return false;
    }
    *out = (struct due_row){.at_ms = (int64_t)key_read_u64(key.ptr)};
    if (key.len == NUMBER_AT + sizeof out->number) {
        out->type = key.ptr[TYPE_AT];
        out->tid = key_read_u64(key.ptr + TID_AT);
        out->number = key_read_u64(key.ptr + NUMBER_AT);
    }
    return true;
}

struct finished_range {
    uint64_t tid, from, end;
};

static bool is_finished(struct rows *rows, const struct due_row *row, struct finished_range *cache)
{
    if (cache->tid != row->tid || row->number < cache->from) {
        *cache = (struct finished_range){.tid = row->tid, .from = row->number};
        if (find_finished_end(rows, row->tid, row->number, &cache->end) != OK) {
            return false;
        }
    }
    return row->number < cache->end;
}

/* A row that only erases waits for the next row of the same second. The stored times stay exact. */
int64_t queue_next_due(struct rows *rows)
{
    struct walk walk = walk_of(rows, TABLE_QUEUE_TIME, BYTES_NONE);
    struct finished_range finished = {0};
    struct due_row row, next;
    if (!take_due_row(&walk, &row)) {
        return INT64_MAX;
    }
    for (unsigned i = 0; i < BATCH_TIMES_MAX && (row.type == TIME_EXPIRE || row.type == TIME_SPLIT); i++) {
        if (!take_due_row(&walk, &next) || next.at_ms > erasure_time(row.at_ms) ||
            (row.type == TIME_EXPIRE && !is_finished(rows, &row, &finished))) {
            break;
        }
        row = next;
    }
    return row.at_ms;
}
