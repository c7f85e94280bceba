#include "actors/shared/ordered_key.h"

#include "actors/features.h"
#include "actors/kind.h"
#include "node/base/text.h"
#include "node/base/walk.h"

/* An ordered row is prefix | 0xffff | 48 bits of time | name. Its length tells it from a plain one. */
enum { MARK_BYTES = 2, PLACE_BYTES = 8 };

static int64_t uuid_time(struct bytes text)
{
    enum { FIRST_HYPHEN = 8, SECOND_HYPHEN = 13, VERSION_AT = 14 };
    int64_t ms = 0;
    for (size_t i = 0; i < SECOND_HYPHEN; i++) {
        const int digit = text_hex_digit(text.ptr[i]);
        if (i != FIRST_HYPHEN && digit < 0) {
            return KEY_TIME_NONE;
        }
        ms = i == FIRST_HYPHEN ? ms : ms * 16 + digit;
    }
    return text.ptr[VERSION_AT] == '7' ? ms : KEY_TIME_NONE;
}

static int64_t base36_time(struct bytes digits)
{
    int64_t ms = 0;
    for (size_t i = 0; i < digits.len; i++) {
        const uint8_t c = digits.ptr[i];
        const bool is_number = c >= '0' && c <= '9';
        if (!is_number && (c < 'a' || c > 'z')) {
            return KEY_TIME_NONE;
        }
        ms = ms * 36 + (is_number ? c - '0' : c - 'a' + 10);
    }
    return ms;
}

int64_t ordered_key_time(struct bytes header)
{
    enum { FIRST_WORD = 8, UUID_CHARS = 36 };
    if (header.len > 2 && header.ptr[0] == '"') { /* the header's draft standard puts the value in quotes */
        header = bytes_of(header.ptr + 1, header.len - 2);
    }
    if (header.len <= FIRST_WORD || header.ptr[FIRST_WORD] != '-') {
        return KEY_TIME_NONE;
    }
    return header.len == UUID_CHARS ? uuid_time(header) : base36_time(bytes_of(header.ptr, FIRST_WORD));
}

int64_t ordered_key_take_time(struct bytes *key)
{
    int64_t time = KEY_TIME_UNKNOWN;
    if (key->len == DIGEST_BYTES + KEY_TIME_BYTES) {
        key->len = DIGEST_BYTES;
        memcpy(&time, key->ptr + DIGEST_BYTES, sizeof time);
    }
    return time;
}

static void append(struct ordered_key *key, struct bytes part)
{
    if (part.len > 0) {
        memcpy(key->b + key->len, part.ptr, part.len);
        key->len += part.len;
    }
}

static void make_key(const struct ordered_lookup *lookup, int64_t time, struct ordered_key *out)
{
    out->len = 0;
    append(out, lookup->prefix);
    for (unsigned i = 0; time != KEY_TIME_NONE && i < PLACE_BYTES; i++) {
        out->b[out->len++] = i < MARK_BYTES ? UINT8_MAX : (uint8_t)((uint64_t)time >> 8 * (PLACE_BYTES - 1 - i));
    }
    append(out, lookup->name);
}

static enum err search(const struct ordered_lookup *lookup, struct ordered_key *out_key, struct bytes *out_value)
{
    enum { TIME_BYTES = PLACE_BYTES - MARK_BYTES };
    struct ordered_key marked;
    struct bytes rest;
    make_key(lookup, KEY_TIME_UNKNOWN, &marked);
    struct walk walk = walk_of(lookup->rows, lookup->table, bytes_of(marked.b, lookup->prefix.len + MARK_BYTES));
    for (unsigned i = 0; i <= ORDERED_KEY_SEARCH_ROWS; i++) {
        TRY(walk_next(&walk, &rest, out_value));
        if (rest.len > TIME_BYTES && bytes_eq(bytes_of(rest.ptr + TIME_BYTES, rest.len - TIME_BYTES), lookup->name)) {
            out_key->len = 0;
            append(out_key, walk_key(&walk));
            return OK;
        }
    }
    return ERR_OVERLOADED;
}

enum err ordered_key_find(const struct ordered_lookup *lookup, struct ordered_key *out_key, struct bytes *out_value)
{
    TRY(lookup->prefix.len + PLACE_BYTES + lookup->name.len <= sizeof out_key->b ? OK : ERR_BAD_REQUEST);
    make_key(lookup, KEY_TIME_NONE, out_key);
    const enum err err = rows_get(lookup->rows, lookup->table, bytes_of(out_key->b, out_key->len), out_value);
    if (err != ERR_NOT_FOUND || lookup->known < ORDERED_KEYS_SINCE || lookup->time == KEY_TIME_NONE) {
        return err;
    }
    return ordered_key_find_by_time(lookup, out_key, out_value);
}

enum err ordered_key_find_by_time(const struct ordered_lookup *lookup, struct ordered_key *out_key,
                                  struct bytes *out_value)
{
    CHECK(lookup->prefix.len + PLACE_BYTES + lookup->name.len <= sizeof out_key->b);
    if (lookup->time == KEY_TIME_UNKNOWN) {
        return search(lookup, out_key, out_value);
    }
    make_key(lookup, lookup->time, out_key);
    return rows_get(lookup->rows, lookup->table, bytes_of(out_key->b, out_key->len), out_value);
}

enum err ordered_key_keeps_order(const struct ordered_index *index, struct rows *rows, struct bytes key, int64_t at,
                                 int64_t wall_ms, bool *out)
{
    const uint64_t place = key_u64(bytes_of(key.ptr + index->prefix_len, PLACE_BYTES));
    const int64_t key_ms = (int64_t)(place & UINT64_MAX >> 8 * MARK_BYTES);
    struct bytes next_key, value;
    int64_t next_at;
    *out = wall_ms >= key_ms - index->skew_ms && wall_ms <= key_ms + index->skew_ms;
    const enum err err = *out ? rows_seek_ge(rows, index->table, key, &next_key, &value) : ERR_NOT_FOUND;
    if (err != OK || !bytes_start_with(next_key, bytes_of(key.ptr, index->prefix_len))) {
        return err == ERR_NOT_FOUND ? OK : err;
    }
    TRY(index->read_date(value, &next_at));
    *out = next_at >= at - 2 * index->skew_ms;
    return OK;
}
