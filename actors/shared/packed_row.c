/* Stores a record as a row. */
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
