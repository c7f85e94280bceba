/* Stores the records of purges and seeks. */
#include "actors/queue/rows/request_record.h"

#include "actors/shared/packed_row.h"

const struct field request_record_fields[] = {
    FIELD_INT(1, request_record, id, 0, INT64_MAX, 0),       FIELD_BLOB(2, request_record, key, DIGEST_BYTES),
    FIELD_INT(3, request_record, began_at, 0, INT64_MAX, 0), FIELD_BLOB(4, request_record, step, 0),
    FIELD_INT(5, request_record, due_at, 0, INT64_MAX, 0),   FIELDS_END};

static struct queue_key record_key(uint64_t tid, enum queue_row type, int64_t id)
{
    struct queue_key key = queue_key(tid, type);
    key_u64_add(&key, (uint64_t)id);
    return key;
}

enum err request_record_find(struct rows *rows, uint64_t tid, enum queue_row type, int64_t id,
                             struct request_record *out)
{
    const struct queue_key key = record_key(tid, type, id);
    struct bytes value;
    *out = (struct request_record){0};
    TRY(rows_get(rows, TABLE_QUEUE, key_of(&key), &value));
    return field_unpack(request_record_fields, value, out);
}

enum err request_record_find_key(struct queue *queue, enum queue_row type, struct bytes key, int64_t *out_id)
{
    if (key.len == 0) {
        return ERR_NOT_FOUND;
    }
    struct walk walk = queue_rows(queue->rows, TABLE_QUEUE, queue_key(queue->tid, type));
    for (;;) {
        struct request_record record = {0};
        struct bytes id, value;
        TRY(walk_next(&walk, &id, &value));
        TRY(field_unpack(request_record_fields, value, &record));
        if (bytes_eq(record.key, key) && record.began_at > queue->ctx->now_ms - LIMIT_IDEMPOTENCY_MS) {
            *out_id = record.id;
            return OK;
        }
    }
}

/* The record that a new one replaces: the oldest, preferably of those that are over. Its id is 0 if there is room. */
static enum err find_replaced(struct queue *queue, enum queue_row type, struct request_record *out)
{
    struct walk walk = queue_rows(queue->rows, TABLE_QUEUE, queue_key(queue->tid, type));
    struct bytes id, value;
    size_t count = 0;
    enum err err;
    *out = (struct request_record){.began_at = INT64_MAX, .due_at = INT64_MAX};
    for (; (err = walk_next(&walk, &id, &value)) == OK; count++) {
        struct request_record record = {0};
        TRY(field_unpack(request_record_fields, value, &record));
        const bool is_over = record.due_at == 0;
        if (is_over == (out->due_at == 0) ? record.began_at < out->began_at : is_over) {
            *out = record;
        }
    }
    if (count < LIMIT_REQUEST_RECORDS) {
        *out = (struct request_record){0};
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

enum err request_record_check_room(struct queue *queue, enum queue_row type)
{
    struct request_record replaced;
    TRY(find_replaced(queue, type, &replaced));
    return replaced.due_at == 0 ? OK : ERR_OVERLOADED;
}

/* A purge of the whole topic may replace a running one, because it erases those messages too. */
enum err request_record_begin(struct queue *queue, enum queue_row type, int64_t id, struct bytes key,
                              struct request_record *out)
{
    struct request_record replaced;
    *out = (struct request_record){0};
    REQUEST_RECORD_SET(out, id, id);
    REQUEST_RECORD_SET(out, began_at, queue->ctx->now_ms);
    if (key.len > 0) {
        REQUEST_RECORD_SET(out, key, key);
    }
    TRY(find_replaced(queue, type, &replaced));
    const struct queue_key row = record_key(queue->tid, type, replaced.id);
    return replaced.id == 0 ? OK : rows_del(queue->rows, TABLE_QUEUE, key_of(&row));
}

enum err request_record_put(struct queue *queue, enum queue_row type, const struct request_record *record)
{
    const struct queue_key key = record_key(queue->tid, type, record->id);
    return packed_row_put(queue->rows, TABLE_QUEUE, key_of(&key), request_record_fields, record);
}
