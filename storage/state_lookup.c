/* Finds rows in a partition's overlay and in LMDB below it, for readers and for the writer. */
#include <stdlib.h>

#include "storage/key_order.h"
#include "storage/state_inner.h"

enum { CURSOR_BITS = 10, GAP_KEY_BYTES = 72, SPAN_BITS = 8, SPAN_ROWS_MIN = 4 };

/* LMDB does not change between flushes, so the writer keeps a cursor for each table, and its last result. A key in
 * time order, or a put after a get, falls into the same gap between two rows, and needs no search. A table whose
 * ranges would displace each other's gap has a cursor for each (state_options.range_bytes). */
struct table_cursor {
    MDB_cursor *cursor;
    uint64_t base;           /* state.bases when it was renewed */
    struct overlay_row next; /* the first row from `from` on; without a key: there is none */
    size_t from_len;         /* 0: no gap is known */
    uint8_t from[GAP_KEY_BYTES];
};

/* The overlay has a value for each of LMDB's rows from `first` to `last`. That stays true in later steps, so a reader
 * passes over each erased row at the head of a queue once, and not in every seek. Both keys lie in the overlay. */
struct erased_span {
    uint64_t first_step; /* with the partition it names the overlay, whose address may be reused */
    uint16_t partition;
    bool is_backward;
    const uint8_t *first;
    struct bytes last;
};

static size_t hash_bits(uint64_t number, unsigned bits)
{
    return (size_t)(number * UINT64_C(0x9E3779B97F4A7C15) >> (64 - bits));
}

void state_free_table_cursors(struct state *state)
{
    for (size_t i = 0; state->cursors != NULL && i < 1U << CURSOR_BITS; i++) {
        if (state->cursors[i] != NULL) {
            mdb_cursor_close(state->cursors[i]->cursor);
            free(state->cursors[i]);
        }
    }
    free((void *)state->cursors);
}

/* ---- LMDB ---- */

/* A cursor may serve any key, so a collision only costs a search. */
static size_t cursor_slot(const struct state *state, struct bytes key)
{
    const size_t len = ROW_PREFIX_BYTES + (size_t)state->options.range_bytes[key.ptr[ROW_PREFIX_BYTES - 1]];
    const bool has_range = len > ROW_PREFIX_BYTES && len <= key.len;
    return hash_bits(has_range ? XXH3_64bits(key.ptr, len) : get_be(key.ptr, ROW_PREFIX_BYTES), CURSOR_BITS);
}

static enum err table_cursor_of(struct state *state, struct bytes key, struct table_cursor **out)
{
    if (state->cursors == NULL) {
        state->cursors = (struct table_cursor **)mem_zalloc(sizeof(struct table_cursor *) << CURSOR_BITS);
    }
    struct table_cursor **slot = &state->cursors[cursor_slot(state, key)];
    if (*slot == NULL) {
        *slot = mem_zalloc(sizeof **slot);
    }
    struct table_cursor *table = *out = *slot;
    if (table->base != state->bases) {
        TRY(state_err_of(table->cursor == NULL ? mdb_cursor_open(state->base, state->writer.dbi, &table->cursor)
                                               : mdb_cursor_renew(state->base, table->cursor)));
        table->base = state->bases;
        table->from_len = 0;
    }
    return OK;
}

/* Past either end, the row has no key. */
static enum err move_cursor(MDB_cursor *cursor, MDB_cursor_op op, struct bytes key, struct overlay_row *out)
{
    MDB_val k = state_val_of(key), v;
    int rc = mdb_cursor_get(cursor, &k, &v, op);
    if (rc != 0) {
        *out = (struct overlay_row){0};
        return rc == MDB_NOTFOUND ? OK : state_err_of(rc);
    }
    *out = (struct overlay_row){bytes_of(k.mv_data, k.mv_size), bytes_of(v.mv_data, v.mv_size)};
    return OK;
}

static struct bytes current_key(MDB_cursor *cursor)
{
    MDB_val key;
    return mdb_cursor_get(cursor, &key, NULL, MDB_GET_CURRENT) == 0 ? bytes_of(key.mv_data, key.mv_size) : BYTES_NONE;
}

/* Whether `next` is the key with a zero appended, as in a walk, or with its last byte one greater, as with numbers. */
static bool follows_closely(struct bytes key, struct bytes next)
{
    if (next.len == key.len + 1) {
        return next.ptr[key.len] == 0 && bytes_start_with(next, key);
    }
    return next.len == key.len && key.len > 0 && next.ptr[key.len - 1] == key.ptr[key.len - 1] + 1 &&
           memcmp(next.ptr, key.ptr, key.len - 1) == 0;
}

/* Most seeks want the row after the cursor's. A step there is cheaper than a search. */
static enum err seek_from(MDB_cursor *cursor, struct bytes key, struct overlay_row *out)
{
    if (follows_closely(current_key(cursor), key)) {
        TRY(move_cursor(cursor, MDB_NEXT, BYTES_NONE, out));
        if (key_order(out->key, key) >= 0) {
            return OK;
        }
    }
    return move_cursor(cursor, MDB_SET_RANGE, key, out);
}

static enum err seek_before(MDB_cursor *cursor, struct bytes key, struct overlay_row *out)
{
    TRY(move_cursor(cursor, MDB_SET_RANGE, key, out));
    return move_cursor(cursor, out->key.len == 0 ? MDB_LAST : MDB_PREV, BYTES_NONE, out);
}

/* Finds the key's neighbour. */
static enum err seek_past(MDB_cursor *cursor, struct bytes key, bool is_backward, struct overlay_row *out)
{
    if (bytes_eq(current_key(cursor), key)) {
        return move_cursor(cursor, is_backward ? MDB_PREV : MDB_NEXT, BYTES_NONE, out);
    }
    if (is_backward) {
        return seek_before(cursor, key, out);
    }
    TRY(move_cursor(cursor, MDB_SET_RANGE, key, out));
    return bytes_eq(out->key, key) ? move_cursor(cursor, MDB_NEXT, BYTES_NONE, out) : OK;
}

static bool is_in_gap(const struct table_cursor *table, struct bytes key)
{
    return table->from_len > 0 && key_order(bytes_of(table->from, table->from_len), key) <= 0 &&
           (table->next.key.len == 0 || key_order(key, table->next.key) <= 0);
}

static enum err seek_in_gap(struct table_cursor *table, struct bytes key, struct overlay_row *out)
{
    if (!is_in_gap(table, key)) {
        table->from_len = 0;
        TRY(seek_from(table->cursor, key, &table->next));
        if (key.len <= sizeof table->from) {
            memcpy(table->from, key.ptr, key.len);
            table->from_len = key.len;
        }
    }
    *out = table->next;
    return OK;
}

/* A gap may end in the next leaf. If that can be on the disk, the gap is not worth a read that no rehearsal foresees.
 */
static enum err find_near(const struct state *state, struct table_cursor *table, struct bytes key,
                          struct overlay_row *out)
{
    if (LIKELY(atomic_load_explicit(&state->is_resident, memory_order_relaxed)) || is_in_gap(table, key)) {
        return seek_in_gap(table, key, out);
    }
    table->from_len = 0;
    return move_cursor(table->cursor, MDB_SET_KEY, key, out);
}

enum err state_lookup_stored(struct view *view, struct bytes key, struct bytes *out)
{
    struct view_owner *owner = view->owner;
    MDB_val k = state_val_of(key), v;
    if (owner->txn == NULL) {
        struct table_cursor *table;
        struct overlay_row row;
        TRY(table_cursor_of(owner->state, key, &table));
        TRY(find_near(owner->state, table, key, &row));
        *out = row.value;
        if (!bytes_eq(row.key, key)) {
            return ERR_NOT_FOUND;
        }
        read_ahead_row(owner, row.key, row.value);
        return OK;
    }
    TRY(state_err_of(mdb_get(owner->txn, owner->dbi, &k, &v)));
    *out = bytes_of(v.mv_data, v.mv_size);
    if (out->len > STATE_META_BYTES / 2) { /* it has pages of its own */
        read_ahead_row(owner, key, *out);
    }
    return OK;
}

static enum err seek_stored(struct view_owner *owner, const struct overlay_range *range, MDB_cursor **out_cursor,
                            struct overlay_row *out)
{
    struct table_cursor *table = NULL;
    if (owner->txn == NULL) {
        TRY(table_cursor_of(owner->state, range->key, &table));
        *out_cursor = table->cursor;
    } else {
        TRY(state_cursor_of(owner, out_cursor));
    }
    if (range->is_backward) {
        return seek_before(*out_cursor, range->key, out);
    }
    return table != NULL ? seek_in_gap(table, range->key, out) : seek_from(*out_cursor, range->key, out);
}

static bool is_found_by_search(const struct view_owner *owner, struct overlay_row row)
{
    MDB_val k = state_val_of(row.key), v;
    return row.key.len == 0 || (mdb_get(owner->txn, owner->dbi, &k, &v) == 0 && v.mv_data == row.value.ptr);
}

static bool share_leaf_and_table(struct bytes a, struct bytes b)
{
    return a.len >= ROW_PREFIX_BYTES && b.len >= ROW_PREFIX_BYTES &&
           (uintptr_t)a.ptr / STATE_META_BYTES == (uintptr_t)b.ptr / STATE_META_BYTES &&
           memcmp(a.ptr, b.ptr, ROW_PREFIX_BYTES) == 0;
}

/* A corrupt key in a branch hides rows from searches, but not from a cursor's steps. Reducers may then have written
 * wrong rows, whose checksums and set hash are valid, so a copy must not take them. If searches find the first and the
 * last row of a leaf, they also reach that leaf for the rows between. */
enum err state_lookup_confirm(struct view_owner *owner, struct overlay_row row)
{
    if (LIKELY(owner->read_ahead_mode != READ_AHEAD_BULK && owner->read_ahead_mode != READ_AHEAD_PACED)) {
        return OK;
    }
    struct overlay_row previous = owner->copied;
    owner->copied = row;
    if (share_leaf_and_table(previous.key, row.key)) {
        return OK;
    }
    return is_found_by_search(owner, previous) && is_found_by_search(owner, row) ? OK : ERR_CORRUPT;
}

/* ---- both layers ---- */

enum err state_lookup_get(struct view *view, struct bytes key, struct bytes *out)
{
    const struct overlay *overlay = state_overlay_of(view);
    struct overlay_row row;
    if (overlay == NULL || !overlay_get(overlay, view->owner->step, key, &row)) {
        return state_lookup_stored(view, key, out);
    }
    *out = row.value;
    return row.value.len > 0 ? OK : ERR_NOT_FOUND;
}

static bool is_in_table_of(struct bytes key, struct bytes other)
{
    return key.len >= ROW_PREFIX_BYTES && memcmp(key.ptr, other.ptr, ROW_PREFIX_BYTES) == 0;
}

/* The slot depends on the key's bytes and not on its address, so that a simulated run repeats exactly. */
static struct erased_span *span_slot(struct view_owner *owner, struct bytes first)
{
    if (owner->spans == NULL) {
        owner->spans = mem_zalloc(sizeof *owner->spans << SPAN_BITS);
    }
    return &owner->spans[hash_bits(XXH3_64bits(first.ptr, first.len), SPAN_BITS)];
}

/* Moves *row, which is one of LMDB's, past those that the overlay erases. It may also pass rows that it replaces. */
static enum err skip_erased(struct view *view, const struct overlay_range *range, MDB_cursor *cursor,
                            struct overlay_row *row)
{
    const struct overlay *overlay = state_overlay_of(view);
    struct erased_span span = {overlay_first_step(overlay), view->partition, range->is_backward}, *slot = NULL;
    struct overlay_row changed;
    size_t rows = 0;
    while (is_in_table_of(row->key, range->key) && overlay_get(overlay, view->owner->step, row->key, &changed) &&
           changed.value.len == 0) {
        struct erased_span *known = span_slot(view->owner, changed.key);
        bool is_known = known->first == changed.key.ptr && known->first_step == span.first_step &&
                        known->partition == span.partition && known->is_backward == span.is_backward;
        if (slot == NULL) {
            slot = known;
            span.first = changed.key.ptr;
        }
        span.last = is_known ? known->last : changed.key;
        rows += is_known ? SPAN_ROWS_MIN : 1;
        TRY(seek_past(cursor, span.last, range->is_backward, row));
    }
    if (rows >= SPAN_ROWS_MIN) {
        *slot = span;
    }
    return OK;
}

enum err state_lookup_seek(struct view *view, struct bytes key, bool is_backward, struct overlay_row *out)
{
    const struct overlay *overlay = state_overlay_of(view);
    struct overlay_range range = {.key = key, .is_backward = is_backward};
    struct overlay_row changed;
    MDB_cursor *cursor;
    TRY(seek_stored(view->owner, &range, &cursor, out));
    if (overlay != NULL && overlay_erases_stored(overlay, key.ptr[ROW_PREFIX_BYTES - 1])) {
        TRY(skip_erased(view, &range, cursor, out));
    }
    TRY(state_lookup_confirm(view->owner, *out));
    if (is_in_table_of(out->key, key)) {
        range.bound = out->key;
    }
    if (overlay != NULL && overlay_seek(overlay, view->owner->step, &range, &changed)) {
        *out = changed;
        return OK;
    }
    if (range.bound.len == 0) {
        return ERR_NOT_FOUND;
    }
    read_ahead_row(view->owner, out->key, out->value);
    return OK;
}
