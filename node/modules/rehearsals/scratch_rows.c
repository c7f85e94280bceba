/* Merges a private overlay with a snapshot's rows. */
#include "node/modules/rehearsals/scratch_rows.h"

#include "storage/row.h"

enum { STEP = 1, PADDING_BYTES = 1 /* after each value, because an empty one means that the row is erased */ };

struct scratch_key {
    struct bytes bytes;
    uint8_t buffer[ROW_KEY_MAX + 1];
};

static struct scratch_rows *scratch_of(struct rows *rows)
{
    return container_of(rows, struct scratch_rows, rows);
}

/* Counts an access, and makes the overlay's key for it. */
static enum err admit(struct scratch_rows *scratch, uint8_t table, struct bytes key, struct scratch_key *out)
{
    if (++scratch->accesses > SCRATCH_ACCESSES_MAX || scratch->bytes > SCRATCH_BYTES_MAX ||
        key.len > ROW_KEY_MAX - ROW_PREFIX_BYTES) {
        return ERR_IO;
    }
    out->bytes = bytes_of(out->buffer, row_key(out->buffer, 0, table, key));
    return OK;
}

static struct bytes value_of(struct overlay_row row)
{
    return bytes_of(row.value.ptr, row.value.len - PADDING_BYTES);
}

static enum err get(struct rows *rows, uint8_t table, struct bytes key, struct bytes *out)
{
    struct scratch_rows *scratch = scratch_of(rows);
    struct scratch_key full;
    struct overlay_row changed;
    TRY(admit(scratch, table, key, &full));
    if (!overlay_get(scratch->changes, STEP, full.bytes, &changed)) {
        return rows_get(scratch->snapshot, table, key, out);
    }
    if (changed.value.len == 0) {
        return ERR_NOT_FOUND;
    }
    *out = value_of(changed);
    return OK;
}

/* Finds the snapshot's nearest row that is not erased. */
static enum err seek_snapshot(struct scratch_rows *scratch, uint8_t table, struct bytes key, bool is_backward,
                              struct scratch_key *found, struct overlay_row *out)
{
    struct overlay_row changed;
    do {
        TRY(is_backward ? rows_seek_lt(scratch->snapshot, table, key, &out->key, &out->value)
                        : rows_seek_ge(scratch->snapshot, table, key, &out->key, &out->value));
        TRY(admit(scratch, table, out->key, found));
        found->buffer[found->bytes.len] = 0; /* with it, the key is the next possible one */
        key = bytes_of(found->buffer + ROW_PREFIX_BYTES, out->key.len + (is_backward ? 0 : 1));
    } while (overlay_get(scratch->changes, STEP, found->bytes, &changed) && changed.value.len == 0);
    return OK;
}

static enum err seek(struct scratch_rows *scratch, uint8_t table, struct bytes key, bool is_backward,
                     struct bytes *out_key, struct bytes *out_value)
{
    struct scratch_key from;
    struct scratch_key found;
    struct overlay_row stored;
    struct overlay_row changed;
    TRY(admit(scratch, table, key, &from));
    enum err err = seek_snapshot(scratch, table, key, is_backward, &found, &stored);
    if (err != OK && err != ERR_NOT_FOUND) {
        return err;
    }
    const struct overlay_range range = {from.bytes, is_backward, err == OK ? found.bytes : BYTES_NONE};
    if (overlay_seek(scratch->changes, STEP, &range, &changed)) {
        *out_key = bytes_of(changed.key.ptr + ROW_PREFIX_BYTES, changed.key.len - ROW_PREFIX_BYTES);
        *out_value = value_of(changed);
        return OK;
    }
    if (err == OK) {
        *out_key = stored.key;
        *out_value = stored.value;
    }
    return err;
}

static enum err seek_ge(struct rows *rows, uint8_t table, struct bytes from, struct bytes *out_key,
                        struct bytes *out_value)
{
    return seek(scratch_of(rows), table, from, false, out_key, out_value);
}

static enum err seek_lt(struct rows *rows, uint8_t table, struct bytes before, struct bytes *out_key,
                        struct bytes *out_value)
{
    return seek(scratch_of(rows), table, before, true, out_key, out_value);
}

static uint8_t *add_change(struct scratch_rows *scratch, uint8_t table, struct bytes key, size_t len)
{
    uint8_t buffer[ROW_KEY_MAX];
    const struct bytes full = bytes_of(buffer, row_key(buffer, 0, table, key));
    struct bytes old;
    (void)overlay_locate(scratch->changes, full, &old);
    return overlay_put(scratch->changes, STEP, full, len, true);
}

static enum err put(struct rows *rows, uint8_t table, struct bytes key, struct bytes value)
{
    struct bytes old;
    enum err err = get(rows, table, key, &old);
    if (err != OK && err != ERR_NOT_FOUND) {
        return err;
    }
    uint8_t *to = add_change(scratch_of(rows), table, key, value.len + PADDING_BYTES);
    if (value.len > 0) {
        memcpy(to, value.ptr, value.len);
    }
    return OK;
}

static enum err del(struct rows *rows, uint8_t table, struct bytes key)
{
    struct bytes old;
    TRY(get(rows, table, key, &old));
    (void)add_change(scratch_of(rows), table, key, 0);
    return OK;
}

void scratch_rows_init(struct scratch_rows *scratch, struct rows *snapshot)
{
    static const struct rows_ops ops = {.get = get, .seek_ge = seek_ge, .seek_lt = seek_lt, .put = put, .del = del};
    *scratch = (struct scratch_rows){.rows = {&ops}, .snapshot = snapshot};
    scratch->changes = overlay_new(STEP, &scratch->bytes);
}

void scratch_rows_close(struct scratch_rows *scratch)
{
    overlay_let_go(scratch->changes);
}
