/* Passes each access on to the stored rows, and counts it. */
#include "node/partition/metered_rows.h"

static struct rows *of(struct rows *rows)
{
    return container_of(rows, struct metered_rows, rows)->of;
}

static enum err count(struct rows *rows, enum err err, const struct bytes *value)
{
    struct metered_rows *meter = container_of(rows, struct metered_rows, rows);
    meter->cost->rows++;
    if (err == OK) {
        meter->cost->bytes += value->len;
    } else if (is_storage_failure(err)) {
        meter->failure = err;
    }
    return err;
}

static enum err get(struct rows *rows, uint8_t table, struct bytes key, struct bytes *out)
{
    return count(rows, rows_get(of(rows), table, key, out), out);
}

static enum err seek_ge(struct rows *rows, uint8_t table, struct bytes from, struct bytes *out_key,
                        struct bytes *out_value)
{
    return count(rows, rows_seek_ge(of(rows), table, from, out_key, out_value), out_value);
}

static enum err seek_lt(struct rows *rows, uint8_t table, struct bytes before, struct bytes *out_key,
                        struct bytes *out_value)
{
    return count(rows, rows_seek_lt(of(rows), table, before, out_key, out_value), out_value);
}

static enum err put(struct rows *rows, uint8_t table, struct bytes key, struct bytes value)
{
    return count(rows, rows_put(of(rows), table, key, value), &value);
}

static enum err del(struct rows *rows, uint8_t table, struct bytes key)
{
    const struct bytes none = BYTES_NONE;
    return count(rows, rows_del(of(rows), table, key), &none);
}

void metered_rows_init(struct metered_rows *meter, struct rows *of, struct command_cost *cost)
{
    static const struct rows_ops ops = {.get = get, .seek_ge = seek_ge, .seek_lt = seek_lt, .put = put, .del = del};
    *meter = (struct metered_rows){.rows = {&ops}, .of = of, .cost = cost};
}
