/* Says when remembered responses expire, and erases them. */
#include "actors/expiry/responses.h"

#include "actors/kind.h"

enum { TIME_BYTES = 8 };

static int64_t request_expires_ms(struct bytes key)
{
    struct id id;
    memcpy(id.b, key.ptr, sizeof id.b);
    return id_ms(id) + LIMIT_REQUEST_WINDOW_MS + 1;
}

const struct expiring expiring_requests = {
    .index = TABLE_REQUESTS, .key_len_min = sizeof(struct id), .expires_ms = request_expires_ms};

enum err responses_count_keys(struct rows *rows, struct bytes account, int64_t by)
{
    struct bytes value;
    int64_t count = 0;
    enum err err = rows_get(rows, TABLE_IDEM_COUNT, account, &value);
    if (err == OK) {
        memcpy(&count, value.ptr, sizeof count);
    } else if (err != ERR_NOT_FOUND) {
        return err;
    }
    count += by;
    if (count > 0) {
        return rows_put(rows, TABLE_IDEM_COUNT, account, bytes_of(&count, sizeof count));
    }
    return err == OK ? rows_del(rows, TABLE_IDEM_COUNT, account) : OK;
}

/* Keys of TABLE_IDEM_TIME: kept_at | the key of TABLE_IDEM. That is account | key digest, after the time of an ordered
 * key (ordered_key.h). */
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
    const size_t account_at = key.len == TIME_BYTES + sizeof(struct id) + DIGEST_BYTES ? TIME_BYTES : 0;
    return responses_count_keys(rows, bytes_of(key.ptr + account_at, sizeof(struct id)), -1);
}

const struct expiring expiring_idempotency_keys = {.index = TABLE_IDEM_TIME,
                                                   .key_len_min = TIME_BYTES + sizeof(struct id),
                                                   .expires_ms = key_expires_ms,
                                                   .erase = erase_key};
