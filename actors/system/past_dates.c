/* Keeps and looks up the date offsets from before restores. */
#include "actors/system/past_dates.h"

#include "actors/procedure.h"
#include "actors/system/system.h"
#include "node/base/endian.h"

enum { KEY_BYTES = 8 };

enum err past_dates_freeze(struct rows *rows, int64_t until_ms)
{
    uint8_t key[KEY_BYTES];
    struct bytes tick;
    struct buf copy = {0};
    enum err err = rows_get(rows, TABLE_DATES, system_address.key, &tick);
    if (err != OK) {
        return err == ERR_NOT_FOUND ? OK : err; /* the cluster had no date yet */
    }
    put_be(key, KEY_BYTES, (uint64_t)until_ms);
    buf_add_bytes(&copy, tick);
    err = rows_put(rows, TABLE_DATES, bytes_of(key, sizeof key), buf_bytes(&copy));
    buf_free(&copy);
    return err;
}

int64_t past_date(struct procedure *p, int64_t ms)
{
    uint8_t from[KEY_BYTES];
    struct bytes key, packed;
    struct tick tick = {0};
    put_be(from, KEY_BYTES, (uint64_t)ms);
    /* The row of the present offset sorts behind all times, and has a shorter key. */
    bool is_frozen =
        rows_seek_ge(procedure_rows(p, 0), TABLE_DATES, bytes_of(from, sizeof from), &key, &packed) == OK &&
        key.len == KEY_BYTES && field_unpack(tick_fields, packed, &tick) == OK;
    return is_frozen ? ms + tick.offset_ms : procedure_date(p, ms);
}

int64_t past_dates_restored_ms(struct procedure *p)
{
    struct bytes key, packed;
    bool is_restored = rows_seek_lt(procedure_rows(p, 0), TABLE_DATES, system_address.key, &key, &packed) == OK &&
                       key.len == KEY_BYTES;
    return is_restored ? (int64_t)get_be(key.ptr, KEY_BYTES) : p->now_ms;
}
