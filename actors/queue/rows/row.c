/* Builds and parses the keys of declared row types, and reads and writes their rows. */
#include "actors/queue/rows/row.h"

#include "node/base/endian.h"

struct queue_key row_key(const struct row_ref *row)
{
    const struct row_type *type = row->type;
    struct queue_key key = type->table == TABLE_QUEUE_GROUP ? queue_group_key(row->tid, row->gid, type->letter)
                                                            : queue_key(row->tid, type->letter);
    for (size_t i = 0; i < row->len; i++) {
        CHECK(type->widths[i] > 0);
        put_be(key.b + key.len, type->widths[i], row->parts[i]);
        key.len += type->widths[i];
    }
    return key;
}

enum err row_key_read(const struct row_type *type, struct bytes key, uint64_t out[ROW_KEY_PARTS])
{
    size_t at = sizeof(uint64_t) + (type->table == TABLE_QUEUE_GROUP ? sizeof(uint32_t) : 0);
    if (key.len <= at || key.ptr[at] != type->letter) {
        return ERR_CORRUPT;
    }
    at++;
    for (size_t i = 0; i < ROW_KEY_PARTS && type->widths[i] > 0; i++) {
        if (key.len < at + type->widths[i]) {
            return ERR_CORRUPT;
        }
        out[i] = get_be(key.ptr + at, type->widths[i]);
        at += type->widths[i];
    }
    return OK;
}

static struct queue_key whole_key(const struct row_ref *row)
{
    CHECK(row->len == ROW_KEY_PARTS || row->type->widths[row->len] == 0);
    return row_key(row);
}

enum err row_get_bytes(const struct row_ref *row, struct bytes *out)
{
    const struct queue_key key = whole_key(row);
    return rows_get(row->rows, row->type->table, key_of(&key), out);
}

enum err row_get(const struct row_ref *row, void *out, size_t size)
{
    struct bytes value;
    TRY(row_get_bytes(row, &value));
    if (value.len != size) {
        return ERR_CORRUPT;
    }
    memcpy(out, value.ptr, size);
    return OK;
}

enum err row_put(const struct row_ref *row, const void *value, size_t size)
{
    const struct queue_key key = whole_key(row);
    return rows_put(row->rows, row->type->table, key_of(&key), bytes_of(value, size));
}

enum err row_del(const struct row_ref *row)
{
    const struct queue_key key = whole_key(row);
    return rows_del(row->rows, row->type->table, key_of(&key));
}
