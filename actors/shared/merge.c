/* Encodes a page with its sort keys as a part, and merges such pages (a k-way merge). */
#include "actors/shared/merge.h"

#include "node/base/limits.h"
#include "node/base/text.h"
#include "node/codec/field_peers.h"

struct merge_item {
    struct fieldset set;
    struct bytes key, body;
};
static const struct field item_fields[] = {FIELD_BLOB(1, merge_item, key, 0), FIELD_BLOB(2, merge_item, body, 0),
                                           FIELDS_END};

/* The page of one part, or of all partitions that the entry node reads itself. */
struct merge_input {
    struct fieldset set;
    struct bytes items; /* of struct merge_item: those after `head` */
    struct bytes last;  /* the last key that was noted */
    struct bytes stop;
    int64_t count;
    struct merge_item head; /* its key is empty at the end */
};
static const struct field input_fields[] = {
    FIELD_OBJECTS(1, merge_input, items, item_fields, struct merge_item, 0, 0, 0), FIELD_BLOB(2, merge_input, last, 0),
    FIELD_BLOB(3, merge_input, stop, 0), FIELD_INT(4, merge_input, count, 0, INT32_MAX, 0), FIELDS_END};
FIELDS_FOR_PEERS(merge_input, input_fields);

struct noted_item {
    struct noted_item *next;
    struct bytes key;
    size_t from, to; /* in the reply's body */
};

struct merge_state {
    struct query_context *ctx;
    enum err err;
    bool *has_part; /* by partition */
    struct merge_input *inputs;
    size_t inputs_len;
    struct noted_item *noted, **noted_end;
    unsigned noted_len;
    size_t body_len, last_len;
    uint8_t last[LIMIT_KEY_BYTES];
};

bool merge_open(struct part_merge *merge, struct query_context *ctx)
{
    if (!ctx->may_fetch_parts && ctx->part == NULL) {
        return false;
    }
    struct merge_state *state = arena_zalloc(ctx->arena, sizeof *state);
    state->ctx = ctx;
    state->noted_end = &state->noted;
    state->body_len = merge->head_len;
    if (ctx->part == NULL) {
        state->has_part = arena_zalloc(ctx->arena, (ctx->partitions + 1) * sizeof *state->has_part);
        state->inputs = arena_zalloc(ctx->arena, (ctx->partitions + 1) * sizeof *state->inputs);
    }
    merge->state = state;
    merge->count = 0;
    return true;
}

void merge_fetch(struct part_merge *merge, unsigned partition, struct bytes args)
{
    struct merge_state *state = merge->state;
    struct bytes packed;
    if (state->ctx->part != NULL || partition == 0 || partition > state->ctx->partitions ||
        state->has_part[partition]) {
        return;
    }
    enum part_status status = part_fetch(state->ctx, partition, args, &packed);
    state->has_part[partition] = status != PART_BY_ROWS;
    if (status == PART_MISSED) {
        state->err = ERR_NOT_FOUND;
    } else if (status == PART_READY) {
        struct merge_input *input = &state->inputs[state->inputs_len++];
        if (field_unpack(input_fields, packed, input) != OK) {
            state->err = ERR_INTERNAL;
        }
        merge->count += (int32_t)input->count;
    }
}

enum err merge_ready(const struct part_merge *merge)
{
    return merge->state->err;
}

enum err merge_open_all(struct part_merge *merge, struct query_context *ctx, struct bytes args)
{
    if (!merge_open(merge, ctx)) {
        return OK;
    }
    for (unsigned partition = 1; partition <= ctx->partitions; partition++) {
        merge_fetch(merge, partition, args);
    }
    return merge_ready(merge);
}

bool merge_state_reads(const struct merge_state *state, unsigned partition)
{
    const struct query_context *ctx = state->ctx;
    if (ctx->part != NULL) {
        return partition == ctx->part->partition;
    }
    return partition > ctx->partitions || !state->has_part[partition];
}

/* ---- this run's own page ---- */

static bool is_alone(const struct merge_state *state)
{
    return state == NULL || (state->ctx->part == NULL && state->inputs_len == 0);
}

void merge_state_note(struct merge_state *state, struct bytes key, const struct reply *reply)
{
    if (is_alone(state)) {
        return;
    }
    CHECK(key.len > 0 && key.len <= sizeof state->last);
    memcpy(state->last, key.ptr, key.len);
    state->last_len = key.len;
    if (reply->body.len > state->body_len) {
        struct noted_item *item = arena_alloc(state->ctx->arena, sizeof *item);
        *item = (struct noted_item){NULL, arena_copy(state->ctx->arena, key), state->body_len, reply->body.len};
        *state->noted_end = item;
        state->noted_end = &item->next;
        state->noted_len++;
        state->body_len = reply->body.len;
    }
}

static struct merge_input own_input(const struct part_merge *merge, const struct reply *reply, struct bytes stop)
{
    const struct merge_state *state = merge->state;
    struct buf items = {0};
    for (const struct noted_item *noted = state->noted; noted != NULL; noted = noted->next) {
        struct merge_item item = {.set.has = field_bit(ARRAY_LEN(item_fields) - 1) - 1,
                                  .key = noted->key,
                                  .body = bytes_of(reply->body.ptr + noted->from, noted->to - noted->from)};
        field_objects_add(&items, item_fields, &item);
    }
    struct merge_input input = {.set.has = field_bit(ARRAY_LEN(input_fields) - 1) - 1,
                                .items = arena_copy(state->ctx->arena, buf_bytes(&items)),
                                .last = bytes_of(state->last, state->last_len),
                                .stop = stop,
                                .count = merge->count};
    buf_free(&items);
    return input;
}

/* ---- merging ---- */

/* An empty key stands for the end of the list. */
static bool is_before(const struct part_merge *merge, struct bytes a, struct bytes b)
{
    if (a.len == 0 || b.len == 0) {
        return a.len > 0;
    }
    return merge->is_ascending ? bytes_cmp(a, b) < 0 : bytes_cmp(a, b) > 0;
}

static enum err advance(struct merge_input *input)
{
    struct bytes packed;
    input->head = (struct merge_item){0};
    if (field_objects_next(&input->items, &packed) && field_unpack(item_fields, packed, &input->head) != OK) {
        return ERR_INTERNAL;
    }
    return OK;
}

/* Moves all inputs past the key of `*item`, or at first to their start, and replaces it by the next item. */
static enum err next_item(const struct part_merge *merge, struct merge_item *item)
{
    struct merge_item next = {0};
    for (size_t i = 0; i < merge->state->inputs_len; i++) {
        struct merge_input *input = &merge->state->inputs[i];
        if (item->key.ptr == NULL || bytes_eq(input->head.key, item->key)) {
            TRY(advance(input));
        }
        if (is_before(merge, input->head.key, next.key)) {
            next = input->head;
        }
    }
    *item = next;
    return OK;
}

static bool has_rows_after(const struct part_merge *merge, struct bytes key)
{
    for (size_t i = 0; i < merge->state->inputs_len; i++) {
        const struct merge_input *input = &merge->state->inputs[i];
        if (input->stop.len > 0 || (input->last.len > 0 && is_before(merge, key, input->last))) {
            return true;
        }
    }
    return false;
}

static enum err merge_inputs(const struct part_merge *merge, size_t limit, size_t bytes_max, struct reply *reply,
                             struct bytes *stop)
{
    struct merge_item item = {0};
    for (size_t i = 0; i < merge->state->inputs_len; i++) {
        if (is_before(merge, merge->state->inputs[i].stop, *stop)) {
            *stop = merge->state->inputs[i].stop;
        }
    }
    reply->body.len = merge->head_len;
    for (size_t taken = 0; taken < limit && reply->body.len < bytes_max; taken++) {
        TRY(next_item(merge, &item));
        if (item.key.len == 0 || is_before(merge, *stop, item.key)) {
            return OK;
        }
        buf_add_bytes(&reply->body, item.body);
    }
    *stop = merge->continues_when_full || has_rows_after(merge, item.key) ? item.key : BYTES_NONE;
    return OK;
}

enum err merge_finish(const struct part_merge *merge, size_t limit, size_t bytes_max, struct reply *reply,
                      struct bytes *stop)
{
    struct merge_state *state = merge->state;
    if (is_alone(state)) {
        return OK;
    }
    struct merge_input own = own_input(merge, reply, *stop);
    if (state->ctx->part != NULL) {
        struct buf packed = {0};
        field_pack(&packed, input_fields, &own);
        part_return(state->ctx, buf_bytes(&packed), state->noted_len);
        buf_free(&packed);
        return OK;
    }
    state->ctx->may_fetch_parts = false; /* a further list of this query would get the same parts */
    state->inputs[state->inputs_len++] = own;
    return merge_inputs(merge, limit, bytes_max, reply, stop);
}

enum err merge_page(const struct part_merge *merge, size_t limit, size_t bytes_max, struct reply *reply)
{
    if (is_alone(merge->state)) {
        return OK;
    }
    uint8_t key[LIMIT_KEY_BYTES];
    struct bytes stop = {key, 0};
    if (reply->cursor.len > 0 && !text_base64url_decode(buf_bytes(&reply->cursor), key, sizeof key, &stop.len)) {
        return ERR_INTERNAL;
    }
    TRY(merge_finish(merge, limit, bytes_max, reply, &stop));
    reply->cursor.len = 0;
    if (stop.len > 0) {
        text_base64url_add(&reply->cursor, stop);
    }
    return OK;
}
