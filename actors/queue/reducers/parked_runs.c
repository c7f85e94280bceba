/* Records spans of messages with few keys, and parks them as runs. */
#include "actors/queue/reducers/parked_runs.h"

#include "actors/features.h"
#include "actors/queue/reducers/message_state.h"
#include "actors/queue/rows/pending_row.h"

enum { STORED_SPAN_MIN = 64 }; /* a shorter one is cheap to park message by message */

/* ---- spans ---- */

static struct queue_key span_key(const struct queue *queue, uint64_t last)
{
    struct queue_key key = queue_key(queue->tid, ROW_SPAN);
    key_u64_add(&key, last);
    return key;
}

/* The row is erased with the span's last message, so that must still exist. */
static enum err end_span(struct queue *queue)
{
    const struct key_span span = queue->state.span;
    struct queue_message last;
    queue->state.span = (struct key_span){0};
    if (span.last - span.first < STORED_SPAN_MIN) {
        return OK;
    }
    enum err err = queue_message_load(queue, span.last, &last);
    if (err != OK) {
        return err == ERR_NOT_FOUND ? OK : err;
    }
    struct queue_key key = span_key(queue, span.last);
    queue->state.spans++;
    return rows_put(queue->rows, TABLE_QUEUE, key_of(&key), bytes_of(&span, sizeof span));
}

enum err key_span_append(struct queue *queue, uint64_t number, uint64_t key_hash)
{
    struct key_span *span = &queue->state.span;
    if (key_hash == 0 || queue->ctx->known < PARKED_RUNS_SINCE) {
        return end_span(queue);
    }
    for (size_t i = 0; i < span->len; i++) {
        if (span->keys[i] == key_hash) {
            span->last = number;
            return OK;
        }
    }
    TRY(span->len == KEY_SPAN_KEYS ? end_span(queue) : OK);
    if (span->len == 0) {
        span->first = number;
    }
    span->keys[span->len++] = key_hash;
    span->last = number;
    return OK;
}

enum err key_span_forget(struct queue *queue, uint64_t number)
{
    struct queue_key key = span_key(queue, number);
    enum err err = rows_del(queue->rows, TABLE_QUEUE, key_of(&key));
    queue->state.spans -= err == OK;
    return err == ERR_NOT_FOUND ? OK : err;
}

/* Errors: ERR_NOT_FOUND. */
static enum err find_span(struct queue *queue, uint64_t number, struct key_span *out)
{
    *out = queue->state.span;
    if ((out->len == 0 || number < out->first) && queue->state.spans > 0) {
        struct queue_key key = span_key(queue, number);
        struct bytes found, value;
        TRY(queue_seek_ge(queue->rows, TABLE_QUEUE, &key, key.len - sizeof number, &found, &value));
        TRY(value.len == sizeof *out ? OK : ERR_CORRUPT);
        memcpy(out, value.ptr, sizeof *out);
        TRY(out->len <= KEY_SPAN_KEYS ? OK : ERR_CORRUPT);
    }
    return out->first <= number && number <= out->last ? OK : ERR_NOT_FOUND;
}

/* ---- runs ---- */

struct run {
    uint64_t key_hash, head, end;
};

static struct queue_key pending_key(const struct queue *queue, const struct queue_group *group, uint64_t number)
{
    struct queue_key key = queue_group_key(queue->tid, group->gid, ROW_PENDING);
    key_u64_add(&key, number);
    return key;
}

static struct pending pending_of(struct run run)
{
    return (struct pending){
        .state = PENDING_PARKED, .priority = PRIORITY_DEFAULT, .until = -(int64_t)run.end, .key_hash = run.key_hash};
}

static enum err put_run(struct queue *queue, const struct queue_group *group, struct run run)
{
    const struct pending pending = pending_of(run);
    struct queue_key key = pending_key(queue, group, run.head),
                     parked = parked_key(queue, group, run.key_hash, run.head);
    TRY(rows_put(queue->rows, TABLE_QUEUE_GROUP, key_of(&key), pending_bytes(&pending)));
    return rows_put(queue->rows, TABLE_QUEUE_GROUP, key_of(&parked), bytes_of(&run.end, sizeof run.end));
}

/* Finds the run in which the message follows the head. Errors: ERR_NOT_FOUND. */
static enum err find_run(struct queue *queue, const struct queue_group *group, uint64_t number, uint64_t key_hash,
                         struct run *out)
{
    struct queue_key key = parked_key(queue, group, key_hash, number);
    struct bytes found, value, prefix = bytes_of(key.b, key.len - sizeof number);
    TRY(rows_seek_lt(queue->rows, TABLE_QUEUE_GROUP, key_of(&key), &found, &value));
    if (!bytes_start_with(found, prefix) || value.len != sizeof out->end) {
        return ERR_NOT_FOUND;
    }
    *out = (struct run){.key_hash = key_hash, .head = key_read_u64(found.ptr + prefix.len)};
    memcpy(&out->end, value.ptr, sizeof out->end);
    return number < out->end ? OK : ERR_NOT_FOUND;
}

enum err parked_run_find(struct queue *queue, const struct queue_group *group, uint64_t number, uint64_t key_hash,
                         struct pending *out)
{
    struct run run;
    if (key_hash == 0 || group->state.parked == 0) {
        return ERR_NOT_FOUND;
    }
    TRY(find_run(queue, group, number, key_hash, &run));
    *out = pending_of(run);
    return OK;
}

enum err parked_run_next(struct queue *queue, uint64_t key_hash, uint64_t end, uint64_t *number)
{
    struct queue_key key = queue_key(queue->tid, ROW_KEYED);
    struct bytes found, value;
    key_u64_add(&key, key_hash);
    const size_t prefix = key.len;
    key_u64_add(&key, *number + 1);
    TRY(queue_seek_ge(queue->rows, TABLE_QUEUE, &key, prefix, &found, &value));
    *number = key_read_u64(found.ptr + prefix);
    return *number < end ? OK : ERR_NOT_FOUND;
}

enum err parked_run_leave(struct queue *queue, struct queue_group *group, uint64_t number,
                          const struct pending *pending)
{
    struct run rest = {.key_hash = pending->key_hash, .head = number, .end = parked_run_end(pending)}, before;
    struct queue_key key = pending_key(queue, group, number), parked = parked_key(queue, group, rest.key_hash, number);
    enum err err = rows_del(queue->rows, TABLE_QUEUE_GROUP, key_of(&key));
    if (err == ERR_NOT_FOUND) {
        TRY(find_run(queue, group, number, rest.key_hash, &before));
        before.end = number;
        TRY(put_run(queue, group, before));
    } else {
        TRY(err);
        TRY(rows_del(queue->rows, TABLE_QUEUE_GROUP, key_of(&parked)));
    }
    group->state.parked--;
    group->changed = true;
    err = parked_run_next(queue, rest.key_hash, rest.end, &rest.head);
    if (err != OK) {
        return err == ERR_NOT_FOUND ? OK : err;
    }
    return put_run(queue, group, rest);
}

/* ---- skipping ---- */

/* How many messages became available before the first one at or after this number. */
static enum err ordinal_at(struct queue *queue, uint64_t number, uint64_t *out)
{
    struct queue_message message;
    enum err err = queue_message_seek(queue, number, &number, &message);
    *out = err == OK ? message.ordinal : queue->state.available;
    return err == ERR_NOT_FOUND ? OK : err;
}

/* Finds the key's first message from the cursor on, and lowers *end to it unless it must wait. */
static enum err find_head(struct queue *queue, struct queue_group *group, uint64_t key_hash, uint64_t *end,
                          uint64_t *out)
{
    bool waits;
    *out = group->state.cursor - 1;
    enum err err = parked_run_next(queue, key_hash, *end, out);
    if (err != OK) {
        *out = UINT64_MAX;
        return err == ERR_NOT_FOUND ? OK : err;
    }
    TRY(queue_group_must_wait(queue, group, *out, &(struct queue_message){.key_hash = key_hash}, &waits));
    if (!waits) {
        *end = *out;
    }
    return OK;
}

enum err parked_runs_skip(struct queue *queue, struct queue_group *group, bool *out_moved)
{
    struct queue_group_state *state = &group->state;
    struct key_span span;
    uint64_t heads[KEY_SPAN_KEYS], from, to;
    *out_moved = false;
    if (state->cursor < queue->state.holes) { /* ordinals do not count across holes */
        return OK;
    }
    enum err err = find_span(queue, state->cursor, &span);
    if (err != OK) {
        return err == ERR_NOT_FOUND ? OK : err;
    }
    uint64_t end = span.last + 1;
    for (size_t i = 0; i < span.len; i++) {
        TRY(find_head(queue, group, span.keys[i], &end, &heads[i]));
        if (end - state->cursor <= span.len) { /* nothing to save */
            return OK;
        }
    }
    for (size_t i = 0; i < span.len; i++) {
        TRY(heads[i] < end ? put_run(queue, group, (struct run){span.keys[i], heads[i], end}) : OK);
    }
    TRY(ordinal_at(queue, state->cursor, &from));
    TRY(ordinal_at(queue, end, &to));
    state->passed += to - from;
    state->parked += to - from;
    state->cursor = end;
    group->changed = *out_moved = true;
    return OK;
}
