/* Rows that keep an undo log of one reducer's writes. */
#include "node/partition/full_outbox.h"

#include "actors/events/relay.h"
#include "actors/features.h"

struct undo_record {
    struct undo_record *older;
    uint8_t table;
    bool existed;
    struct bytes key, value;
};

/* A delivery is never refused: two partitions with full outboxes would wait for each other. Nor is the end of
 * somebody's access, which must not depend on an unrelated partition. */
bool full_outbox_applies(const struct state_partition *metadata, const struct command *command)
{
    return metadata->counts[TABLE_OUTBOX] >= FULL_OUTBOX_ROWS && command->version >= OUTBOX_BOUND_SINCE &&
           !(command->kind == KIND_EVENTS && command->op == RELAY_DELIVER) &&
           !(command->version >= FOLLOW_UPS_SINCE && kind_op(kind_find(command->kind), command->op)->ends_access);
}

static struct full_outbox *guard_of(struct rows *rows)
{
    return container_of(rows, struct full_outbox, rows);
}

static enum err get(struct rows *rows, uint8_t table, struct bytes key, struct bytes *out)
{
    return rows_get(guard_of(rows)->of, table, key, out);
}

static enum err seek_ge(struct rows *rows, uint8_t table, struct bytes from, struct bytes *out_key,
                        struct bytes *out_value)
{
    return rows_seek_ge(guard_of(rows)->of, table, from, out_key, out_value);
}

static enum err seek_lt(struct rows *rows, uint8_t table, struct bytes before, struct bytes *out_key,
                        struct bytes *out_value)
{
    return rows_seek_lt(guard_of(rows)->of, table, before, out_key, out_value);
}

static enum err remember(struct full_outbox *guard, uint8_t table, struct bytes key)
{
    struct bytes value = BYTES_NONE;
    enum err err = rows_get(guard->of, table, key, &value);
    TRY(err == ERR_NOT_FOUND ? OK : err);
    struct undo_record *record = arena_alloc(guard->arena, sizeof *record);
    *record = (struct undo_record){guard->newest, table, err == OK, arena_copy(guard->arena, key),
                                   arena_copy(guard->arena, value)};
    guard->newest = record;
    return OK;
}

static enum err put(struct rows *rows, uint8_t table, struct bytes key, struct bytes value)
{
    struct full_outbox *guard = guard_of(rows);
    TRY(remember(guard, table, key));
    guard->has_sent = guard->has_sent || table == TABLE_OUTBOX;
    return rows_put(guard->of, table, key, value);
}

static enum err del(struct rows *rows, uint8_t table, struct bytes key)
{
    struct full_outbox *guard = guard_of(rows);
    TRY(remember(guard, table, key));
    return rows_del(guard->of, table, key);
}

void full_outbox_init(struct full_outbox *guard, struct rows *of, struct arena *arena)
{
    static const struct rows_ops ops = {.get = get, .seek_ge = seek_ge, .seek_lt = seek_lt, .put = put, .del = del};
    *guard = (struct full_outbox){.rows = {&ops}, .of = of, .arena = arena};
}

enum err full_outbox_undo(struct full_outbox *guard)
{
    for (; guard->newest != NULL; guard->newest = guard->newest->older) {
        const struct undo_record *record = guard->newest;
        enum err err = record->existed ? rows_put(guard->of, record->table, record->key, record->value)
                                       : rows_del(guard->of, record->table, record->key);
        TRY(err == ERR_NOT_FOUND ? OK : err);
    }
    return OK;
}
