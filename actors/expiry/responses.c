/* Stores the responses of Idempotency-Keys, says when remembered responses expire, and erases them. */
#include "actors/expiry/responses.h"

#include "actors/expiry/response_row.h"
#include "actors/features.h"
#include "actors/kind.h"
#include "actors/shared/ordered_key.h"
#include "actors/shared/packed_row.h"
#include "node/base/endian.h"

enum { TIME_BYTES = 8 };

const struct field response_row_fields[] = {
    FIELD_INT(1, response_row, err, 0, INT64_MAX, 0),
    FIELD_INT(2, response_row, status, 0, 999, 0),
    FIELD_INT(3, response_row, tag, 0, INT64_MAX, 0),
    FIELD_BLOB(4, response_row, digest, 0),
    FIELD_BLOB(5, response_row, body, 0),
    FIELD_INT(6, response_row, record_table, 0, 255, 0),
    FIELD_BLOB(7, response_row, record_key, 0),
    FIELD_ID(8, response_row, location, 0),
    FIELD_TIME(9, response_row, kept_at, 0),
    FIELD_INT(10, response_row, index, 0, INT64_MAX, 0),
    {FIELD_AT(TYPE_ID, 11, response_row, request_id, 0), .since = FEWER_ROWS_SINCE},
    FIELDS_END};

static int64_t request_expires_ms(struct bytes key)
{
    struct id id;
    memcpy(id.b, key.ptr, sizeof id.b);
    return id_ms(id) + LIMIT_REQUEST_WINDOW_MS + 1;
}

const struct expiring expiring_requests = {
    .index = TABLE_REQUESTS, .key_len_min = sizeof(struct id), .expires_ms = request_expires_ms};

/* A key of TABLE_IDEM is account | key digest, after the time of an ordered key (ordered_key.h). */
static bool is_ordered(struct bytes key)
{
    return key.len == TIME_BYTES + sizeof(struct id) + DIGEST_BYTES;
}

static struct bytes plain_name(struct bytes key)
{
    return is_ordered(key) ? bytes_of(key.ptr + TIME_BYTES, key.len - TIME_BYTES) : key;
}

static enum err uncount_key(struct rows *rows, struct bytes key)
{
    const struct bytes account = bytes_of(plain_name(key).ptr, sizeof(struct id));
    struct bytes value;
    int64_t count = 0;
    enum err err = rows_get(rows, TABLE_IDEM_COUNT, account, &value);
    if (err == OK) {
        memcpy(&count, value.ptr, sizeof count);
    } else if (err != ERR_NOT_FOUND) {
        return err;
    }
    count--;
    if (count > 0) {
        return rows_put(rows, TABLE_IDEM_COUNT, account, bytes_of(&count, sizeof count));
    }
    return err == OK ? rows_del(rows, TABLE_IDEM_COUNT, account) : OK;
}

/* Keys of TABLE_IDEM_TIME: kept_at | the key of TABLE_IDEM. */
static int64_t key_expires_ms(struct bytes key)
{
    return (int64_t)key_u64(key) + LIMIT_IDEMPOTENCY_MS;
}

static enum err erase_key(struct rows *rows, struct bytes by_time, size_t *bytes)
{
    struct bytes key = bytes_of(by_time.ptr + TIME_BYTES, by_time.len - TIME_BYTES), value;
    TRY(rows_del(rows, TABLE_IDEM_TIME, by_time));
    enum err err = rows_get(rows, TABLE_IDEM, key, &value);
    if (err != ERR_NOT_FOUND) { /* corruption may have cost the row */
        TRY(err);
        *bytes += value.len;
        TRY(rows_del(rows, TABLE_IDEM, key));
    }
    return uncount_key(rows, key);
}

const struct expiring expiring_idempotency_keys = {.index = TABLE_IDEM_TIME,
                                                   .key_len_min = TIME_BYTES + sizeof(struct id),
                                                   .expires_ms = key_expires_ms,
                                                   .erase = erase_key};

/* ---- rows without an entry in TABLE_IDEM_TIME ---- */

static bool is_own_index(struct bytes key, const struct response_row *row)
{
    return is_ordered(key) && !id_is_none(row->request_id);
}

/* A row of an earlier version expires before all later ones, by its entry in TABLE_IDEM_TIME. */
static int64_t ordered_key_expires_ms(struct bytes key, struct bytes value)
{
    struct response_row row = {0};
    return field_unpack(response_row_fields, value, &row) == OK && is_own_index(key, &row)
               ? row.kept_at + LIMIT_IDEMPOTENCY_MS
               : INT64_MAX;
}

static enum err erase_ordered_key(struct rows *rows, struct bytes key, size_t *bytes)
{
    *bytes += key.len;
    TRY(rows_del(rows, TABLE_IDEM, key));
    return uncount_key(rows, key);
}

const struct expiring expiring_ordered_keys = {.index = TABLE_IDEM,
                                               .from = ORDERED_KEY_MARK,
                                               .lag_ms = ORDERED_KEY_LAG_MS,
                                               .row_expires_ms = ordered_key_expires_ms,
                                               .erase = erase_ordered_key};

static enum err read_date(struct bytes value, int64_t *out)
{
    struct response_row row = {0};
    TRY(field_unpack(response_row_fields, value, &row));
    *out = row.kept_at;
    return OK;
}

static const struct ordered_index own_index = {
    .table = TABLE_IDEM, .skew_ms = ORDERED_KEY_SKEW_MS, .read_date = read_date};

/* ---- storing ---- */

struct time_entry {
    uint8_t b[TIME_BYTES + sizeof(struct ordered_key)];
};

static struct bytes time_entry_of(struct bytes key, int64_t kept_at, struct time_entry *out)
{
    CHECK(TIME_BYTES + key.len <= sizeof out->b);
    put_be(out->b, TIME_BYTES, (uint64_t)kept_at);
    memcpy(out->b + TIME_BYTES, key.ptr, key.len);
    return bytes_of(out->b, TIME_BYTES + key.len);
}

enum err responses_add_key(struct rows *rows, struct bytes key, const struct response_row *row, int64_t wall_ms)
{
    struct time_entry entry;
    bool is_in_order = false;
    if (is_own_index(key, row)) {
        TRY(ordered_key_keeps_order(&own_index, rows, key, row->kept_at, wall_ms, &is_in_order));
        if (!is_in_order) {
            key = plain_name(key);
        }
    }
    if (!is_in_order) {
        TRY(rows_put(rows, TABLE_IDEM_TIME, time_entry_of(key, row->kept_at, &entry), BYTES_NONE));
    }
    return packed_row_put(rows, TABLE_IDEM, key, response_row_fields, row);
}

enum err responses_erase_key(struct rows *rows, struct bytes key, int64_t kept_at)
{
    struct time_entry entry;
    const enum err err = rows_del(rows, TABLE_IDEM_TIME, time_entry_of(key, kept_at, &entry));
    TRY(err == ERR_NOT_FOUND ? OK : err);
    return rows_del(rows, TABLE_IDEM, key);
}
