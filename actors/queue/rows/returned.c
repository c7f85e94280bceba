/* Stores and counts the dead letters that came back. */
#include "actors/queue/rows/returned.h"

#include "actors/features.h"
#include "actors/queue/rows/metadata.h"
#include "actors/shared/packed_row.h"

enum { ORDER_SIZED = 1 }; /* in dead.order, which these rows do not use otherwise: the byte counters include the row */

static const struct field size_fields[] = {FIELD_INT(1, returned_size, count, 0, INT64_MAX, 0),
                                           FIELD_INT(2, returned_size, bytes, 0, INT64_MAX, 0), FIELDS_END};

/* ---- byte counters ---- */

/* What the row adds to them. */
static int64_t counted_bytes(struct bytes row)
{
    struct dead dead;
    if (row.len < sizeof dead) {
        return 0;
    }
    memcpy(&dead, row.ptr, sizeof dead);
    return dead.order == ORDER_SIZED ? (int64_t)(row.len - sizeof dead) : 0;
}

enum err returned_size_find(struct rows *rows, uint64_t tid, uint32_t gid, struct returned_size *out)
{
    struct queue_key key = queue_group_key(tid, gid, ROW_RETURNED_SIZE);
    struct bytes row;
    *out = (struct returned_size){0};
    enum err err = rows_get(rows, TABLE_QUEUE_GROUP, key_of(&key), &row);
    if (err != OK) {
        return err == ERR_NOT_FOUND ? OK : err;
    }
    return field_unpack(size_fields, row, out);
}

static enum err put_size(struct queue *queue, const struct queue_group *group, int64_t count, int64_t bytes)
{
    struct queue_key key = queue_group_key(queue->tid, group->gid, ROW_RETURNED_SIZE);
    struct returned_size size = {0};
    if (count == 0) {
        enum err err = rows_del(queue->rows, TABLE_QUEUE_GROUP, key_of(&key));
        return err == ERR_NOT_FOUND ? OK : err;
    }
    FIELD_SET(size_fields, &size, struct returned_size, count, count);
    FIELD_SET(size_fields, &size, struct returned_size, bytes, bytes);
    return packed_row_put(queue->rows, TABLE_QUEUE_GROUP, key_of(&key), size_fields, &size);
}

/* Counts a row that is added (by = 1) or removed (-1). */
static enum err count_row(struct queue *queue, struct queue_group *group, struct bytes row, int by)
{
    const int64_t bytes = by * counted_bytes(row);
    struct returned_size size;
    group->state.returned += (uint64_t)by;
    group->changed = true;
    if (bytes == 0) {
        return OK;
    }
    queue->state.returned_bytes += (uint64_t)bytes;
    queue->changed = true;
    TRY(returned_size_find(queue->rows, queue->tid, group->gid, &size));
    return put_size(queue, group, size.count + by, size.bytes + bytes);
}

enum err returned_end_group(struct queue *queue, const struct queue_group *group)
{
    struct returned_size size;
    if (queue->state.returned_bytes == 0) {
        return OK;
    }
    TRY(returned_size_find(queue->rows, queue->tid, group->gid, &size));
    queue->state.returned_bytes -= (uint64_t)size.bytes;
    queue->changed = true;
    return OK;
}

/* ---- rows ---- */

struct queue_key returned_key(const struct queue *queue, const struct queue_group *group, uint64_t number)
{
    struct queue_key key = queue_group_key(queue->tid, group->gid, ROW_RETURNED);
    key_u64_add(&key, number);
    return key;
}

enum err returned_erase(struct queue *queue, struct queue_group *group, uint64_t number, struct bytes row)
{
    struct queue_key key = returned_key(queue, group, number);
    TRY(count_row(queue, group, row, -1));
    return rows_del(queue->rows, TABLE_QUEUE_GROUP, key_of(&key));
}

static enum err drop_oldest(struct queue *queue, struct queue_group *group)
{
    struct queue_key prefix = queue_group_key(queue->tid, group->gid, ROW_RETURNED);
    struct bytes key, row;
    TRY(queue_seek_ge(queue->rows, TABLE_QUEUE_GROUP, &prefix, prefix.len, &key, &row));
    drops_count(group, DROP_UNDELIVERABLE_LIMIT);
    return returned_erase(queue, group, key_read_u64(key.ptr + prefix.len), row);
}

struct bytes returned_last_error(struct bytes row)
{
    static const char *const causes[] = {[RETURNED_UNKNOWN] = "",
                                         [RETURNED_MISSING] = "The next topic does not exist",
                                         [RETURNED_FORBIDDEN] = "The sender may not publish to the next topic",
                                         [RETURNED_FULL] = "The next topic is full"};
    struct queue_message message;
    struct dead dead;
    if (row.len < sizeof dead ||
        queue_message_read(bytes_of(row.ptr + sizeof dead, row.len - sizeof dead), &message) != OK) {
        return BYTES_NONE;
    }
    memcpy(&dead, row.ptr, sizeof dead);
    struct bytes own = (message.flags & QUEUE_MESSAGE_TO_OWNER) != 0
                           ? message_header(&message, DEAD_LETTER_HEADER "error")
                           : BYTES_NONE;
    return own.len > 0 || dead.crashes >= ARRAY_LEN(causes) ? own : bytes_str(causes[dead.crashes]);
}

bool returned_is_at_limit(const struct queue *queue, const struct queue_group *group)
{
    const struct topic *topic = &queue->topic;
    if (queue->ctx->known < RETURNED_KEPT_SINCE) {
        return group->state.returned >= LIMIT_RETURNED;
    }
    return topic->overflow == OVERFLOW_DROP_OLDEST && group->state.returned > 0 &&
           (group->state.returned >= (uint64_t)topic->max_messages ||
            (topic->max_bytes > 0 && queue->state.returned_bytes >= (uint64_t)topic->max_bytes));
}

enum err returned_room_taken(struct queue *queue, struct returned_size *out)
{
    *out = (struct returned_size){0};
    if (queue->state.returned_bytes == 0 || queue->ctx->known < RETURNED_KEPT_SINCE ||
        queue->topic.overflow == OVERFLOW_DROP_OLDEST) {
        return OK;
    }
    TRY(queue_all_groups(queue));
    for (const struct queue_group *group = queue->groups; group != NULL; group = group->next) {
        out->count += (int64_t)group->state.returned;
    }
    out->bytes = (int64_t)queue->state.returned_bytes;
    return OK;
}

enum err returned_put(struct queue *queue, struct queue_group *group, uint64_t number, struct bytes image,
                      struct returned_past past)
{
    if (queue->ctx->known < RETURNED_CAUSE_SINCE) {
        past = (struct returned_past){0};
    }
    const struct dead dead = {.attempts = past.attempts,
                              .crashes = past.cause,
                              .at = queue->ctx->now_ms,
                              .reason = DEATH_UNDELIVERABLE,
                              .order = queue->ctx->known >= RETURNED_SIZE_SINCE ? ORDER_SIZED : 0};
    struct queue_key key = returned_key(queue, group, number);
    struct buf row = {0};
    struct bytes before;
    if (returned_is_at_limit(queue, group)) {
        TRY(drop_oldest(queue, group));
    }
    enum err err = rows_get(queue->rows, TABLE_QUEUE_GROUP, key_of(&key), &before);
    if (err != ERR_NOT_FOUND) { /* after corruption a message may be acknowledged twice */
        TRY(err);
        TRY(count_row(queue, group, before, -1));
    }
    buf_add(&row, &dead, sizeof dead);
    buf_add_bytes(&row, image);
    group->state.died += !past.has_died;
    err = rows_put(queue->rows, TABLE_QUEUE_GROUP, key_of(&key), buf_bytes(&row));
    if (err == OK) {
        err = count_row(queue, group, buf_bytes(&row), 1);
    }
    buf_free(&row);
    return err;
}

/* ---- invariants ---- */

static enum err recount(struct queue *queue, uint32_t gid, uint64_t *out_rows, struct returned_size *out)
{
    struct walk walk = queue_rows(queue->rows, TABLE_QUEUE_GROUP, queue_group_key(queue->tid, gid, ROW_RETURNED));
    struct bytes key, row;
    enum err err;
    *out = (struct returned_size){0};
    for (*out_rows = 0; (err = walk_next(&walk, &key, &row)) == OK; ++*out_rows) {
        out->count += counted_bytes(row) > 0;
        out->bytes += counted_bytes(row);
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

enum err returned_check(struct queue *queue)
{
    uint64_t bytes = 0;
    for (const struct queue_group *group = queue->groups; group != NULL; group = group->next) {
        struct returned_size found, stored;
        uint64_t rows;
        TRY(recount(queue, group->gid, &rows, &found));
        TRY(returned_size_find(queue->rows, queue->tid, group->gid, &stored));
        if (rows != group->state.returned || found.count != stored.count || found.bytes != stored.bytes) {
            return ERR_CORRUPT;
        }
        bytes += (uint64_t)found.bytes;
    }
    return bytes == queue->state.returned_bytes ? OK : ERR_CORRUPT;
}

enum err returned_repair(struct queue *queue, struct queue_group *group)
{
    struct returned_size found;
    TRY(recount(queue, group->gid, &group->state.returned, &found));
    queue->state.returned_bytes += (uint64_t)found.bytes;
    return put_size(queue, group, found.count, found.bytes);
}
