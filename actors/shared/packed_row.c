/* Stores a record as a row, and loads it. */
#include "actors/shared/packed_row.h"

enum err packed_row_put(struct rows *rows, uint8_t table, struct bytes key, const struct field *fields,
                        const void *record)
{
    struct buf packed = {0};
    field_pack(&packed, fields, record);
    enum err err = rows_put(rows, table, key, buf_bytes(&packed));
    buf_free(&packed);
    return err;
}

struct bytes record_pack(struct arena *arena, const struct field *fields, const void *record)
{
    struct buf packed = {0};
    field_pack(&packed, fields, record);
    struct bytes copy = arena_copy(arena, buf_bytes(&packed));
    buf_free(&packed);
    return copy;
}

enum err record_load(struct rows *rows, struct arena *arena, uint8_t table, struct bytes key,
                     const struct field *fields, void *out)
{
    struct bytes packed;
    TRY(rows_get(rows, table, key, &packed));
    return field_unpack(fields, arena == NULL ? packed : arena_copy(arena, packed), out);
}
