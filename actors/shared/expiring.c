/* Finds and erases the oldest rows of an index by age. */
#include "actors/shared/expiring.h"

#include "node/base/limits.h"

static struct bytes start_of(const struct expiring *expiring)
{
    return expiring->from != NULL ? bytes_str(expiring->from) : BYTES_NONE;
}

static enum err find_oldest(const struct expiring *expiring, struct rows *rows, struct bytes from, struct bytes *key,
                            struct bytes *value)
{
    TRY(rows_seek_ge(rows, expiring->index, from, key, value));
    return key->len >= expiring->key_len_min ? OK : ERR_CORRUPT;
}

static int64_t expires_ms(const struct expiring *expiring, struct bytes key, struct bytes value)
{
    return expiring->expires_ms != NULL ? expiring->expires_ms(key) : expiring->row_expires_ms(key, value);
}

int64_t expiring_next_ms(const struct expiring *expiring, struct rows *rows)
{
    struct bytes key, value;
    return find_oldest(expiring, rows, start_of(expiring), &key, &value) == OK ? expires_ms(expiring, key, value)
                                                                               : INT64_MAX;
}

enum err expiring_erase(const struct expiring *expiring, struct rows *rows, int64_t now_ms, unsigned rows_max,
                        size_t bytes_max)
{
    uint8_t copy[LIMIT_KEY_BYTES + 1];
    struct bytes from = start_of(expiring);
    size_t bytes = 0;
    for (unsigned i = 0; i < rows_max && bytes < bytes_max; i++) {
        struct bytes key, value;
        enum err err = find_oldest(expiring, rows, from, &key, &value);
        if (err != OK || expires_ms(expiring, key, value) > now_ms) {
            return err == ERR_NOT_FOUND ? OK : err;
        }
        bytes += value.len;
        memcpy(copy, key.ptr, key.len);
        key.ptr = copy;
        copy[key.len] = 0;
        from = bytes_of(copy, key.len + 1); /* a seek from the start would pass all erased rows again */
        TRY(expiring->erase == NULL ? rows_del(rows, expiring->index, key) : expiring->erase(rows, key, &bytes));
    }
    return OK;
}
