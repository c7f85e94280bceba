/* Finds, stores and erases a topic's deduplication rows. */
#include "actors/queue/reducers/dedup_rows.h"

#include <sys/param.h>

#include "actors/features.h"
#include "actors/queue/limits.h"
#include "actors/queue/queue.h"
#include "actors/queue/reducers/message_store.h"
#include "actors/queue/rows/topic_usage.h"
#include "actors/shared/erasure_time.h"

enum { TYPE_AT = sizeof(uint64_t), NAME_AT = TYPE_AT + 1 };
/* Stored rows depend on these. */
enum { SKEW_MS = 2000, LAG_MS = 2 * SKEW_MS, ORDERED_VALUE_BYTES_MAX = 1024 };
enum { CATCH_UP_ROWS_MAX = 4000, CATCH_UP_UNITS = 3 };

_Static_assert((ORDERED_KEY_BYTES + ORDERED_VALUE_BYTES_MAX) * (LIMIT_PUBLISH_KEY_MS + LAG_MS) <=
                   (DEDUP_KEYS_BYTES + ORDERED_VALUE_BYTES_MAX) * LIMIT_PUBLISH_KEY_MS,
               "keys that wait for their erasure must not take more of a quota than keys with two rows");

static enum err read_date(struct bytes value, int64_t *out)
{
    struct dedup_row row;
    if (value.len < sizeof row) {
        return ERR_CORRUPT;
    }
    memcpy(&row, value.ptr, sizeof row);
    *out = row.at;
    return OK;
}

static enum err schedule(struct queue *queue, int64_t end_ms)
{
    return queue_dedup_at(queue, queue->ctx->known >= BATCHED_ERASURE_SINCE ? erasure_time(end_ms) : end_ms);
}

static enum err erase_ordered(struct queue *queue, struct bytes key)
{
    queue->state.dedups--;
    if (--queue->state.ordered_keys == 0) {
        queue->state.ordered_keys_at = 0;
    }
    return rows_del(queue->rows, TABLE_QUEUE, key);
}

/* ---- finding and storing ---- */

enum err dedup_find_key(struct queue *queue, struct bytes name, int64_t time, struct dedup_slot *out,
                        struct bytes *out_value)
{
    struct queue_key prefix = queue_key(queue->tid, ROW_ORDERED_KEY);
    const struct ordered_lookup lookup = {.rows = queue->rows,
                                          .table = TABLE_QUEUE,
                                          .prefix = key_of(&prefix),
                                          .name = name,
                                          .time = time,
                                          .known = queue->ctx->known};
    const bool may_be_ordered = queue->state.ordered_keys > 0 && time != KEY_TIME_NONE;
    enum err err = may_be_ordered ? ordered_key_find_by_time(&lookup, &out->key, out_value) : ERR_NOT_FOUND;
    if (err == ERR_NOT_FOUND) {
        if (may_be_ordered && time != KEY_TIME_UNKNOWN && queue->state.dedups == queue->state.ordered_keys) {
            out->key.b[TYPE_AT] = ROW_DEDUP; /* the topic has none, which saves two lookups */
        } else {
            prefix.b[TYPE_AT] = ROW_DEDUP;
            err = ordered_key_find(&lookup, &out->key, out_value);
        }
    }
    out->has_row = err == OK;
    return err;
}

static struct queue_key time_row_key(const struct queue *queue, int64_t at, struct bytes row_key)
{
    struct queue_key key = queue_key(queue->tid, ROW_DEDUP_TIME);
    key_u64_add(&key, (uint64_t)at);
    key_bytes_add(&key, bytes_of(row_key.ptr + NAME_AT, row_key.len - NAME_AT));
    return key;
}

static enum err count_new_row(struct queue *queue, int64_t at)
{
    return queue->state.dedups++ == 0 ? schedule(queue, at + queue->topic.dedup_window_ms) : OK;
}

static enum err put_both_rows(struct queue *queue, struct bytes key, int64_t at, struct bytes value)
{
    const struct queue_key time = time_row_key(queue, at, key);
    TRY(rows_put(queue->rows, TABLE_QUEUE, key, value));
    return rows_put(queue->rows, TABLE_QUEUE, key_of(&time), BYTES_NONE);
}

enum err dedup_put(struct queue *queue, struct bytes key, struct bytes value)
{
    struct bytes old;
    int64_t at, old_at;
    TRY(read_date(value, &at));
    const enum err err = rows_get(queue->rows, TABLE_QUEUE, key, &old);
    if (err == OK) { /* the old time row would erase the new value early */
        TRY(read_date(old, &old_at));
        const struct queue_key time = time_row_key(queue, old_at, key);
        TRY(rows_del(queue->rows, TABLE_QUEUE, key_of(&time)));
    } else {
        TRY(err == ERR_NOT_FOUND ? count_new_row(queue, at) : err);
    }
    return put_both_rows(queue, key, at, value);
}

enum err dedup_put_key(struct queue *queue, const struct dedup_slot *slot, struct bytes value)
{
    static const struct ordered_index index = {
        .table = TABLE_QUEUE, .prefix_len = NAME_AT, .skew_ms = SKEW_MS, .read_date = read_date};
    struct ordered_key place = slot->key;
    const struct bytes key = bytes_of(place.b, place.len);
    bool keeps_order = false;
    int64_t at;
    if (slot->has_row && place.b[TYPE_AT] == ROW_DEDUP) {
        return dedup_put(queue, key, value);
    }
    TRY(slot->has_row ? erase_ordered(queue, key) : OK);
    TRY(read_date(value, &at));
    TRY(count_new_row(queue, at));
    if (queue->ctx->known >= KEY_ROWS_SINCE && key.len > NAME_AT + DIGEST_BYTES &&
        value.len <= ORDERED_VALUE_BYTES_MAX && at >= queue->state.ordered_keys_at) {
        place.b[TYPE_AT] = ROW_ORDERED_KEY;
        TRY(ordered_key_keeps_order(&index, queue->rows, key, at, queue->ctx->wall_ms, &keeps_order));
    }
    if (!keeps_order) {
        place.b[TYPE_AT] = ROW_DEDUP;
        return put_both_rows(queue, key, at, value);
    }
    queue->state.ordered_keys++;
    queue->state.ordered_keys_at = at;
    return rows_put(queue->rows, TABLE_QUEUE, key, value);
}

/* ---- expiry ---- */

int64_t dedup_key_end(const struct queue *queue, int64_t at)
{
    return MAX(at + queue->topic.dedup_window_ms, queue->state.keys_kept_until);
}

void dedup_keep_keys(struct queue *queue, int64_t next_window_ms)
{
    if (queue->ctx->known >= KEY_GRACE_SINCE && queue->state.dedups > 0 &&
        next_window_ms < MIN(queue->topic.dedup_window_ms, LIMIT_PUBLISH_KEY_MS)) {
        queue->state.keys_kept_until = queue->ctx->now_ms + LIMIT_PUBLISH_KEY_MS;
        queue->changed = true;
    }
}

static struct queue_key row_key_of(const struct queue *queue, struct bytes time)
{
    const size_t name_at = NAME_AT + sizeof(int64_t);
    struct queue_key row = queue_key(queue->tid, ROW_DEDUP);
    key_bytes_add(&row, bytes_of(time.ptr + name_at, time.len - name_at));
    return row;
}

/* Only the row of an Idempotency-Key has more than a struct dedup_row, and is kept longer. */
static enum err find_timed_end(const struct queue *queue, struct bytes time, int64_t *out)
{
    const int64_t at = (int64_t)key_read_u64(time.ptr + NAME_AT);
    *out = at + queue->topic.dedup_window_ms;
    if (*out < queue->state.keys_kept_until) {
        const struct queue_key key = row_key_of(queue, time);
        struct bytes value;
        TRY(rows_get(queue->rows, TABLE_QUEUE, key_of(&key), &value));
        if (value.len > sizeof(struct dedup_row)) {
            *out = dedup_key_end(queue, at);
        }
    }
    return OK;
}

static enum err advance(struct dedup_expiry *expiry, struct dedup_head *head)
{
    struct bytes name, value;
    int64_t at;
    const enum err err = walk_next(&head->walk, &name, &value);
    if (err != OK) {
        head->end_ms = INT64_MAX;
        return err == ERR_NOT_FOUND ? OK : err;
    }
    if (head == &expiry->timed) {
        return find_timed_end(expiry->queue, walk_key(&head->walk), &head->end_ms);
    }
    TRY(read_date(value, &at));
    head->end_ms = dedup_key_end(expiry->queue, at);
    return OK;
}

enum err dedup_expiry_begin(struct queue *queue, struct dedup_expiry *out)
{
    if (queue->state.keys_kept_until != 0 && queue->state.keys_kept_until <= queue->ctx->now_ms) {
        queue->state.keys_kept_until = 0; /* the row of the state is shorter without it */
        queue->changed = true;
    }
    out->queue = queue;
    out->timed.walk = queue_rows(queue->rows, TABLE_QUEUE, queue_key(queue->tid, ROW_DEDUP_TIME));
    out->ordered.walk = queue_rows(queue->rows, TABLE_QUEUE, queue_key(queue->tid, ROW_ORDERED_KEY));
    TRY(advance(out, &out->timed));
    return advance(out, &out->ordered);
}

static int64_t next_end_ms(const struct dedup_expiry *expiry)
{
    return MIN(expiry->timed.end_ms, expiry->ordered.end_ms);
}

bool dedup_expiry_is_due(const struct dedup_expiry *expiry)
{
    return next_end_ms(expiry) <= expiry->queue->ctx->now_ms;
}

static enum err erase_both_rows(struct queue *queue, struct bytes time)
{
    const struct queue_key row = row_key_of(queue, time);
    queue->state.dedups--;
    TRY(rows_del(queue->rows, TABLE_QUEUE, time));
    return rows_del(queue->rows, TABLE_QUEUE, key_of(&row));
}

enum err dedup_expiry_erase_next(struct dedup_expiry *expiry)
{
    struct queue *queue = expiry->queue;
    queue->changed = true;
    queue->moves++;
    if (expiry->ordered.end_ms < expiry->timed.end_ms) {
        TRY(erase_ordered(queue, walk_key(&expiry->ordered.walk)));
        return advance(expiry, &expiry->ordered);
    }
    TRY(erase_both_rows(queue, walk_key(&expiry->timed.walk)));
    return advance(expiry, &expiry->timed);
}

enum err dedup_expiry_schedule(const struct dedup_expiry *expiry)
{
    const int64_t end_ms = next_end_ms(expiry);
    return end_ms == INT64_MAX ? queue_dedup_at(expiry->queue, 0) : schedule(expiry->queue, end_ms);
}

enum err dedup_catch_up(struct queue *queue)
{
    struct dedup_expiry expiry;
    TRY(dedup_expiry_begin(queue, &expiry));
    for (unsigned count = 0; count < CATCH_UP_ROWS_MAX; count++) {
        if (dedup_expiry_is_due(&expiry)) {
            TRY(dedup_expiry_erase_next(&expiry));
        } else if (expiry.ordered.end_ms <= queue->ctx->now_ms + LAG_MS) { /* expired rows may follow it */
            TRY(advance(&expiry, &expiry.ordered));
        } else {
            break;
        }
        budget_spend(queue->ctx, CATCH_UP_UNITS);
    }
    return queue->state.dedups == 0 ? queue_dedup_at(queue, 0) : OK;
}
