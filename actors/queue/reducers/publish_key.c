/* Publishes with an Idempotency-Key: the first response is stored, and a retry gets it again. */
#include "actors/queue/reducers/publish_key.h"

#include "actors/features.h"
#include "actors/queue/activity/survey.h"
#include "actors/queue/control/withdrawal.h"
#include "actors/queue/limits.h"
#include "actors/queue/reducers/capacity.h"
#include "actors/queue/reducers/dedup_rows.h"
#include "actors/queue/reducers/publish.h"
#include "actors/shared/packed_row.h"

enum { HALF_DIGEST = DIGEST_BYTES / 2 };

/* DO_PUBLISH_CANONICAL keeps half of the digest of the request's bytes, and half of that of its messages. So its row
 * also answers a retry at a node that has not learned of the upgrade yet. */
static bool is_same_request(const struct queue *queue, const uint8_t *kept, const struct digest *body)
{
    bool first = memcmp(kept, body->b, HALF_DIGEST) == 0;
    bool second = memcmp(kept + HALF_DIGEST, body->b + HALF_DIGEST, HALF_DIGEST) == 0;
    return queue->ctx->known >= PUBLISH_CANONICAL_SINCE ? first || second : first && second;
}

static struct digest key_with(struct digest key, const struct digest *request)
{
    for (size_t i = 0; i < sizeof key.b; i++) {
        key.b[i] ^= request->b[i];
    }
    return key;
}

/* A row that may hold a request's response. */
struct answer_row {
    struct publish_once once;
    int64_t time;
    bool is_hashed;
    struct dedup_slot slot; /* set by find_first_answer */
};

/* The runs of ids that the key's first request got; empty: there was none. Errors: ERR_IDEMPOTENCY_KEY_REUSE. */
static enum err find_first_answer(struct queue *queue, struct answer_row *answer, struct bytes *out)
{
    const struct publish_once *once = &answer->once;
    struct dedup_row row;
    struct bytes value;
    const size_t head = sizeof row + sizeof once->body;
    *out = BYTES_NONE;
    enum err err = dedup_find_key(queue, digest_bytes(&once->key), answer->time, &answer->slot, &value);
    if (err != OK || value.len <= head) {
        return err == ERR_NOT_FOUND ? OK : err;
    }
    memcpy(&row, value.ptr, sizeof row);
    if (dedup_key_end(queue, row.at) <= queue->ctx->now_ms) {
        return OK;
    }
    *out = bytes_of(value.ptr + head, value.len - head);
    return is_same_request(queue, value.ptr + sizeof row, &once->body) ? OK : ERR_IDEMPOTENCY_KEY_REUSE;
}

/* Since command version 3 the body is part of the key, so a reused key loses no message. The plain key still finds a
 * request from before the upgrade. */
static enum err find_repeat(struct queue *queue, struct answer_row *row, struct bytes *out)
{
    enum err err = find_first_answer(queue, row, out);
    if (queue->ctx->known < PUBLISH_KEY_REUSE_SINCE || (err == OK ? out->len > 0 : err != ERR_IDEMPOTENCY_KEY_REUSE)) {
        return err;
    }
    row->once.key = key_with(row->once.key, &row->once.body);
    return find_first_answer(queue, row, out);
}

/* If the topic's window is too short, the row is dated ahead. A row that is named by digests always has a time row,
 * for find_digests_end. */
static enum err keep_answer(struct queue *queue, const struct answer_row *answer, struct bytes runs)
{
    int64_t ahead_ms = LIMIT_PUBLISH_KEY_MS - queue->topic.dedup_window_ms;
    const struct dedup_row row = {queue->ctx->now_ms + (ahead_ms > 0 ? ahead_ms : 0), queue->state.next - 1};
    struct buf whole = {0};
    buf_add(&whole, &row, sizeof row);
    buf_add(&whole, &answer->once.body, sizeof answer->once.body);
    buf_add_bytes(&whole, runs);
    queue->changed = true;
    enum err err = answer->is_hashed
                       ? dedup_put_key(queue, &answer->slot, buf_bytes(&whole))
                       : dedup_put(queue, bytes_of(answer->slot.key.b, answer->slot.key.len), buf_bytes(&whole));
    buf_free(&whole);
    return err;
}

static void count_duplicates(struct queue *queue, struct bytes runs)
{
    struct id_run run;
    for (size_t at = 0; at + sizeof run <= runs.len; at += sizeof run) {
        memcpy(&run, runs.ptr + at, sizeof run);
        queue->state.duplicates += run.count;
    }
    queue->changed = true;
}

/* Checks the caller, and takes the head off the item. A room step ends here, deferred. */
static enum err take_key_head(struct queue *queue, const struct caller *caller, struct bytes *item, void *head,
                              size_t size, struct buf *out)
{
    TRY(queue != NULL ? OK : ERR_NOT_FOUND);
    TRY(topic_allows(&queue->topic, caller, USE_PUBLISH) ? OK : ERR_FORBIDDEN);
    TRY(withdrawal_check_unsealed(queue));
    TRY(publish_is_room_step(queue, *item) ? queue_resume_room(queue, out) : OK);
    TRY(item->len > size ? OK : ERR_BAD_REQUEST);
    memcpy(head, item->ptr, size);
    *item = bytes_of(item->ptr + size, item->len - size);
    return OK;
}

/* Repeats the `first` answer. If there is none, publishes, and keeps the answer in these rows. */
static enum err repeat_or_publish(struct queue *queue, const struct caller *caller, struct bytes item,
                                  struct bytes first, const struct answer_row *rows, size_t rows_len, struct buf *out)
{
    buf_add_char(out, (char)(first.len > 0));
    if (first.len > 0) {
        count_duplicates(queue, first);
        buf_add_bytes(out, first);
        return OK;
    }
    TRY(publish_messages(queue, caller, item, out));
    for (size_t i = 0; i < rows_len; i++) {
        TRY(keep_answer(queue, &rows[i], bytes_of(out->ptr + 1, out->len - 1)));
    }
    return OK;
}

/* ---- the change from digests to hashes ---- */

/* ROW_DIGESTS_END. */
struct digests_end {
    struct fieldset set;
    int64_t at; /* no row that is named by digests has a later dedup_row.at */
    bool is_stored;
};
static const struct field digests_end_fields[] = {FIELD_INT(1, digests_end, at, 0, INT64_MAX, 0), FIELDS_END};

/* Before the first hashed row, any of the topic's rows may be named by digests. */
static enum err find_digests_end(struct rows *rows, uint64_t tid, struct digests_end *out)
{
    const struct queue_key own = queue_key(tid, ROW_DIGESTS_END), times = queue_key(tid, ROW_DEDUP_TIME);
    struct bytes key, value;
    enum err err = rows_get(rows, TABLE_QUEUE, key_of(&own), &value);
    *out = (struct digests_end){.is_stored = err == OK};
    if (err != ERR_NOT_FOUND) {
        return err == OK ? field_unpack(digests_end_fields, value, out) : err;
    }
    struct queue_key last = times;
    key_u64_add(&last, UINT64_MAX);
    err = rows_seek_lt(rows, TABLE_QUEUE, key_of(&last), &key, &value);
    if (err == OK && key.len >= last.len && bytes_start_with(key, key_of(&times))) {
        FIELD_SET(digests_end_fields, out, struct digests_end, at, (int64_t)key_read_u64(key.ptr + times.len));
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

static bool needs_digests(const struct digests_end *end, const struct topic *topic, int64_t now_ms)
{
    return end->at > 0 && end->at + topic->dedup_window_ms > now_ms;
}

bool publish_may_need_digests(struct rows *rows, const struct topic *topic, int64_t now_ms)
{
    struct digests_end end;
    return !rows_are_remote(rows) && find_digests_end(rows, (uint64_t)topic->tid, &end) == OK &&
           needs_digests(&end, topic, now_ms);
}

static enum err ask_for_both(struct queue *queue)
{
    queue->refusal = PUBLISH_NEEDS_BOTH;
    return ERR_OVERLOADED;
}

static enum err check_digests_suffice(struct queue *queue)
{
    struct digests_end end = {0};
    TRY(queue->ctx->known >= HASHED_PUBLISH_SINCE ? find_digests_end(queue->rows, queue->tid, &end) : OK);
    return end.is_stored ? ask_for_both(queue) : OK;
}

/* ---- the forms of an item ---- */

static enum err publish_once_at(struct queue *queue, const struct caller *caller, struct bytes item, int64_t time,
                                struct buf *out)
{
    struct answer_row row = {.time = time};
    struct bytes first;
    TRY(take_key_head(queue, caller, &item, &row.once, sizeof row.once, out));
    TRY(check_digests_suffice(queue));
    TRY(find_repeat(queue, &row, &first));
    return repeat_or_publish(queue, caller, item, first, &row, 1, out);
}

/* A key's first request has one row, at the plain key. A request that reuses the key has two: by its bytes, where
 * DO_PUBLISH_ONCE reads and writes, and by its messages. */
struct canonical_rows {
    struct answer_row rows[3];
    bool is_reused;
};

static enum err find_canonical(struct queue *queue, const struct publish_canonical *head, int64_t time,
                               struct canonical_rows *out, struct bytes *first)
{
    struct digest key = head->once.key, halves = head->messages;
    memcpy(halves.b, head->once.body.b, HALF_DIGEST);
    *out = (struct canonical_rows){.rows = {{.once = {key, halves}, .time = time},
                                            {.once = {key_with(key, &head->once.body), halves}, .time = time},
                                            {.once = {key_with(key, &head->messages), halves}, .time = time}}};
    for (size_t i = 0; i < ARRAY_LEN(out->rows) && first->len == 0; i++) {
        enum err err = find_first_answer(queue, &out->rows[i], first);
        if (err == ERR_IDEMPOTENCY_KEY_REUSE) {
            out->is_reused = true;
            *first = BYTES_NONE;
        } else {
            TRY(err);
        }
    }
    return OK;
}

static enum err publish_canonical_at(struct queue *queue, const struct caller *caller, struct bytes item, int64_t time,
                                     struct buf *out)
{
    struct publish_canonical head;
    struct canonical_rows found;
    struct bytes first = BYTES_NONE;
    TRY(take_key_head(queue, caller, &item, &head, sizeof head, out));
    TRY(check_digests_suffice(queue));
    TRY(find_canonical(queue, &head, time, &found, &first));
    return repeat_or_publish(queue, caller, item, first, found.rows + found.is_reused, found.is_reused ? 2 : 1, out);
}

static enum err publish_hashed(struct queue *queue, const struct caller *caller, struct bytes item,
                               const struct publish_ordered *form, struct buf *out)
{
    const bool has_digests = form->op == PUBLISH_HASHED_WITH_DIGESTS;
    struct answer_row row = {.time = form->time, .is_hashed = true};
    struct publish_canonical digests = {0};
    struct digests_end end;
    struct bytes first;
    TRY(take_key_head(queue, caller, &item, &row.once, sizeof row.once, out));
    TRY(has_digests ? take_key_head(queue, caller, &item, &digests, sizeof digests, out) : OK);
    TRY(find_digests_end(queue->rows, queue->tid, &end));
    row.once.key = key_with(row.once.key, &row.once.body);
    TRY(find_first_answer(queue, &row, &first));
    if (first.len == 0 && needs_digests(&end, &queue->topic, queue->ctx->now_ms)) {
        struct canonical_rows unused;
        TRY(has_digests ? find_canonical(queue, &digests, form->time, &unused, &first) : ask_for_both(queue));
    }
    TRY(repeat_or_publish(queue, caller, item, first, &row, 1, out));
    if (end.is_stored) {
        return OK;
    }
    const struct queue_key key = queue_key(queue->tid, ROW_DIGESTS_END);
    return packed_row_put(queue->rows, TABLE_QUEUE, key_of(&key), digests_end_fields, &end);
}

static enum err publish_once(struct queue *queue, const struct caller *caller, struct bytes item, struct buf *out)
{
    return publish_once_at(queue, caller, item, KEY_TIME_UNKNOWN, out);
}

static enum err publish_canonical(struct queue *queue, const struct caller *caller, struct bytes item, struct buf *out)
{
    return publish_canonical_at(queue, caller, item, KEY_TIME_UNKNOWN, out);
}

static enum err publish_ordered(struct queue *queue, const struct caller *caller, struct bytes item, struct buf *out)
{
    struct publish_ordered head;
    TRY(take_key_head(queue, caller, &item, &head, sizeof head, out));
    if (queue->ctx->known >= HASHED_PUBLISH_SINCE && head.op >= PUBLISH_HASHED) {
        return publish_hashed(queue, caller, item, &head, out);
    }
    return head.op == QUEUE_DO_PUBLISH_ONCE ? publish_once_at(queue, caller, item, head.time, out)
                                            : publish_canonical_at(queue, caller, item, head.time, out);
}

enum err publish_ordered_reduce(struct command_context *ctx, const void *in, struct reply *reply)
{
    return queue_reduce_joined(ctx, in, publish_ordered, reply);
}

enum err publish_canonical_reduce(struct command_context *ctx, const void *in, struct reply *reply)
{
    return queue_reduce_joined(ctx, in, publish_canonical, reply);
}

enum err publish_once_reduce(struct command_context *ctx, const void *in, struct reply *reply)
{
    return queue_reduce_joined(ctx, in, publish_once, reply);
}

/* ---- with a survey, around any of these forms ---- */

static enum err publish_as(struct queue *queue, const struct caller *caller, const struct surveyed *in, struct buf *out)
{
    switch (in->op) {
    case QUEUE_DO_PUBLISH: return publish_messages(queue, caller, in->item, out);
    case QUEUE_DO_PUBLISH_ONCE: return publish_once(queue, caller, in->item, out);
    case QUEUE_DO_PUBLISH_CANONICAL: return publish_canonical(queue, caller, in->item, out);
    case QUEUE_DO_PUBLISH_ORDERED: return publish_ordered(queue, caller, in->item, out);
    default: return ERR_BAD_REQUEST;
    }
}

static enum err publish_surveyed(struct queue *queue, const struct caller *caller, struct bytes item, struct buf *out)
{
    struct surveyed in = {0};
    TRY(queue != NULL ? OK : ERR_NOT_FOUND);
    TRY(field_unpack(surveyed_fields, item, &in) == OK ? OK : ERR_BAD_REQUEST);
    TRY(survey_apply(queue, in.survey));
    return publish_as(queue, caller, &in, out);
}

enum err publish_surveyed_reduce(struct command_context *ctx, const void *in, struct reply *reply)
{
    return queue_reduce_joined(ctx, in, publish_surveyed, reply);
}
