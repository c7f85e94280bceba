/* Rows whose reads all return the same error. */
#include "node/base/empty_rows.h"

struct failing_rows {
    struct rows rows;
    enum err err;
};

static enum err get(struct rows *rows, uint8_t table, struct bytes key, struct bytes *out)
{
    (void)table;
    (void)key;
    (void)out;
    return container_of(rows, struct failing_rows, rows)->err;
}

static enum err seek(struct rows *rows, uint8_t table, struct bytes key, struct bytes *out_key, struct bytes *out_value)
{
    (void)out_key;
    return get(rows, table, key, out_value);
}

static const struct rows_ops ops = {.get = get, .seek_ge = seek, .seek_lt = seek};

struct rows *empty_rows(void)
{
    static struct failing_rows empty = {{&ops}, ERR_NOT_FOUND};
    return &empty.rows;
}

struct rows *unreadable_rows(void)
{
    static struct failing_rows unreadable = {{&ops}, ERR_INTERNAL};
    return &unreadable.rows;
}
