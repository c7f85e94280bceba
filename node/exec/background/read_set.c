/* Records the tables that are read, and compares them with those that were written. */
#include "node/exec/background/read_set.h"

#include "storage/state_changes.h"

struct recorder {
    struct rows rows;
    struct rows *of;
    struct read_set *set;
};

static struct rows *inner(struct rows *rows)
{
    return container_of(rows, struct recorder, rows)->of;
}

static enum err record(struct rows *rows, uint8_t table, enum err err)
{
    struct read_set *set = container_of(rows, struct recorder, rows)->set;
    set->tables[table / 64] |= 1ULL << table % 64;
    set->has_failed = set->has_failed || (err != OK && err != ERR_NOT_FOUND);
    return err;
}

static enum err get(struct rows *rows, uint8_t table, struct bytes key, struct bytes *out)
{
    return record(rows, table, rows_get(inner(rows), table, key, out));
}

static enum err seek_ge(struct rows *rows, uint8_t table, struct bytes from, struct bytes *out_key,
                        struct bytes *out_value)
{
    return record(rows, table, rows_seek_ge(inner(rows), table, from, out_key, out_value));
}

static enum err seek_lt(struct rows *rows, uint8_t table, struct bytes before, struct bytes *out_key,
                        struct bytes *out_value)
{
    return record(rows, table, rows_seek_lt(inner(rows), table, before, out_key, out_value));
}

int64_t read_set_record(struct read_set *out, int64_t (*function)(struct rows *rows), struct rows *rows)
{
    const struct rows_ops ops = {.get = get, .seek_ge = seek_ge, .seek_lt = seek_lt, .is_cold = rows->ops->is_cold};
    struct recorder recorder = {{&ops}, rows, out};
    *out = (struct read_set){0};
    return function(&recorder.rows);
}

bool read_set_has_changed(const struct read_set *set, const struct state *state, unsigned partition, uint64_t index)
{
    for (size_t word = 0; word < ARRAY_LEN(set->tables); word++) {
        for (uint64_t bits = set->tables[word]; bits != 0; bits &= bits - 1) {
            if (state_changed_index(state, partition, (uint8_t)(word * 64 + (size_t)__builtin_ctzll(bits))) > index) {
                return true;
            }
        }
    }
    return set->has_failed;
}
