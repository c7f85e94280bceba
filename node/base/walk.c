#include "node/base/walk.h"

/* The partition and the table take three bytes of a stored key. A longer prefix or start is not copied: only its length
 * is kept, and walk_next returns the error. */
enum { USABLE_KEY_BYTES = LIMIT_KEY_BYTES - 3 };

struct walk walk_of(struct rows *rows, uint8_t table, struct bytes prefix)
{
    struct walk walk = {.rows = rows, .prefix = prefix.len, .len = prefix.len, .table = table};
    if (prefix.len > 0 && prefix.len <= USABLE_KEY_BYTES) {
        memcpy(walk.from, prefix.ptr, prefix.len);
    }
    return walk;
}

void walk_begin(struct walk *walk, struct bytes from)
{
    CHECK(walk->len == walk->prefix);
    walk->len = walk->prefix + from.len;
    if (from.len > 0 && walk->len <= USABLE_KEY_BYTES) {
        memcpy(walk->from + walk->prefix, from.ptr, from.len);
    }
}

enum err walk_next(struct walk *walk, struct bytes *out_rest, struct bytes *out_value)
{
    struct bytes key;
    if (UNLIKELY(walk->len > USABLE_KEY_BYTES)) {
        return walk->prefix > USABLE_KEY_BYTES ? ERR_NOT_FOUND : ERR_INVALID_CURSOR;
    }
    TRY(rows_seek_ge(walk->rows, walk->table, bytes_of(walk->from, walk->len), &key, out_value));
    if (!bytes_start_with(key, bytes_of(walk->from, walk->prefix))) {
        return ERR_NOT_FOUND;
    }
    CHECK(key.len <= LIMIT_KEY_BYTES);
    memcpy(walk->from, key.ptr, key.len);
    walk->from[key.len] = 0;
    walk->len = key.len + 1;
    *out_rest = bytes_of(walk->from + walk->prefix, key.len - walk->prefix);
    return OK;
}

struct bytes walk_key(const struct walk *walk)
{
    return bytes_of(walk->from, walk->len - 1);
}

enum err walk_first_id(struct rows *rows, uint8_t table, struct id *out)
{
    struct bytes key, value;
    TRY(rows_seek_ge(rows, table, BYTES_NONE, &key, &value));
    TRY(key.len == sizeof out->b ? OK : ERR_CORRUPT);
    memcpy(out->b, key.ptr, sizeof out->b);
    return OK;
}

enum err walk_end_value(struct rows *rows, uint8_t table, struct id id, bool last, struct bytes *out_value)
{
    struct id_pair bound = id_pair(id, (struct id){{0}});
    struct bytes key;
    memset(bound.b + sizeof id.b, last ? 0xff : 0, sizeof id.b);
    TRY(last ? rows_seek_lt(rows, table, id_pair_bytes(&bound), &key, out_value)
             : rows_seek_ge(rows, table, id_pair_bytes(&bound), &key, out_value));
    return bytes_start_with(key, id_bytes(&id)) ? OK : ERR_NOT_FOUND;
}

enum err walk_count(struct rows *rows, uint8_t table, struct bytes prefix, uint64_t *out)
{
    struct walk walk = walk_of(rows, table, prefix);
    struct bytes rest, value;
    enum err err;
    for (*out = 0; (err = walk_next(&walk, &rest, &value)) == OK; (*out)++) {
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

enum err walk_erase(struct rows *rows, uint8_t table, struct bytes prefix)
{
    struct walk walk = walk_of(rows, table, prefix);
    struct bytes rest, value;
    enum err err;
    while ((err = walk_next(&walk, &rest, &value)) == OK) {
        TRY(rows_del(rows, table, walk_key(&walk)));
    }
    return err == ERR_NOT_FOUND ? OK : err;
}
