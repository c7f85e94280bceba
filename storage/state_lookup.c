/* Finds rows in a partition's overlay and in LMDB below it, for readers and for the writer. */
#include <stdlib.h>
#include <sys/param.h>

#include "storage/key_order.h"
#include "storage/state_search.h"

enum { CURSOR_BITS = 10, GAP_KEY_BYTES = 72, RANGE_BITS = 6, SPAN_BITS = 8, SPAN_ROWS_MIN = 4 };

/* LMDB does not change between flushes, so the writer keeps a cursor for each table, and its last result. A key in
 * time order, or a put after a get, falls into the same gap between two rows, and needs no search. A table whose
 * ranges would displace each other's gap has a cursor for each (state_options.range_bytes). */
struct table_cursor {
    MDB_cursor *cursor;
    uint64_t base;           /* state.bases when it was renewed */
    struct overlay_row next; /* the first row from `from` on; without a key: there is none */
    size_t from_len;         /* 0: no gap is known */
    size_t until_len;        /* 0: `next` is not verified yet */
    uint8_t from[GAP_KEY_BYTES];
    uint8_t until[ROW_KEY_MAX]; /* a copy of the verified key of `next`, whose page may go bad later */
};

/* A reader's last confirmed miss in a table: LMDB has no row between these two keys. Many tables are empty or sparse,
 * so their next miss needs no search. The keys are copies, since a page may go bad later. */
struct empty_range {
    uint64_t txn;                  /* of the snapshot; 0: none */
    uint8_t before_len, after_len; /* 0: the state ends on that side */
    uint8_t before[GAP_KEY_BYTES], after[GAP_KEY_BYTES];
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

static struct bytes gap_end(const struct table_cursor *table)
{
    return table->until_len > 0 ? bytes_of(table->until, table->until_len) : table->next.key;
}

static bool is_in_gap(const struct table_cursor *table, struct bytes key)
{
    return table->from_len > 0 && key_order(bytes_of(table->from, table->from_len), key) <= 0 &&
           (table->next.key.len == 0 || key_order(key, gap_end(table)) <= 0);
}

/* The gap begins directly after `before`, which is verified. If that has no key, or a long one, it begins at `key`. */
static void keep_gap(struct table_cursor *table, struct bytes key, const struct row_gap *gap)
{
    const bool has_before = gap->before.key.len > 0 && gap->before.key.len < sizeof table->from;
    const struct bytes from = has_before ? gap->before.key : key;
    table->next = gap->after;
    table->until_len = 0;
    table->from_len = from.len <= sizeof table->from ? from.len : 0;
    memcpy(table->from, from.ptr, table->from_len);
    if (has_before) {
        table->from[table->from_len++] = 0;
    }
}

/* The search for a get. A gap beside a large value that can be on the disk is not worth the read, and is not kept. */
static enum err find_gap(struct view_owner *writer, struct table_cursor *table, struct bytes key)
{
    struct row_gap gap;
    enum err err = state_find(table->cursor, key, true, &gap);
    if (err == OK) {
        gap.before = (struct overlay_row){0};
    } else if (err != ERR_NOT_FOUND) {
        return err;
    } else if (!atomic_load_explicit(&writer->state->is_resident, memory_order_relaxed) &&
               (state_is_large(gap.before) || state_is_large(gap.after))) {
        TRY(state_confirm_miss(writer, table->cursor, key, &gap));
        return ERR_NOT_FOUND;
    }
    TRY(state_verify_key(writer, gap.before));
    keep_gap(table, key, &gap);
    return OK;
}

static enum err get_below_overlays(struct view_owner *writer, struct bytes key, struct overlay_row *out)
{
    struct table_cursor *table;
    TRY(table_cursor_of(writer->state, key, &table));
    if (!is_in_gap(table, key)) {
        TRY(find_gap(writer, table, key));
    }
    *out = table->next;
    if (bytes_eq(gap_end(table), key)) {
        return OK;
    }
    if (table->until_len == 0 && out->key.len > 0) {
        TRY(state_verify_key(writer, *out));
        TRY(out->key.len <= sizeof table->until ? OK : ERR_CORRUPT);
        memcpy(table->until, out->key.ptr, out->key.len);
        table->until_len = out->key.len;
    }
    return ERR_NOT_FOUND;
}

static enum err get_with_cursor(struct view_owner *owner, MDB_cursor *cursor, struct bytes key, struct row_gap *out)
{
    enum err err = state_find(cursor, key, false, out);
    if (err == ERR_NOT_FOUND) {
        TRY(state_confirm_miss(owner, cursor, key, out));
    }
    return err;
}

static enum err get_in_write_txn(struct view_owner *writer, struct bytes key, struct row_gap *out)
{
    MDB_cursor *cursor;
    TRY(state_cursor_of(writer, &cursor));
    return get_with_cursor(writer, cursor, key, out);
}

static bool is_in_range(const struct empty_range *range, struct bytes key)
{
    return key_order(bytes_of(range->before, range->before_len), key) < 0 &&
           (range->after_len == 0 || key_order(key, bytes_of(range->after, range->after_len)) < 0);
}

/* Beside a large value, only the one key was confirmed. A shortened `after` makes the range smaller, which is safe. */
static void keep_range(struct empty_range *range, uint64_t txn, const struct row_gap *gap)
{
    if (state_is_large(gap->before) || state_is_large(gap->after) || gap->before.key.len > sizeof range->before) {
        return;
    }
    range->txn = txn;
    range->before_len = (uint8_t)gap->before.key.len;
    range->after_len = (uint8_t)MIN(gap->after.key.len, sizeof range->after);
    if (range->before_len > 0) {
        memcpy(range->before, gap->before.key.ptr, range->before_len);
    }
    if (range->after_len > 0) {
        memcpy(range->after, gap->after.key.ptr, range->after_len);
    }
}

static enum err get_in_snapshot(struct view_owner *reader, struct bytes key, struct row_gap *out)
{
    if (reader->empty_ranges == NULL) {
        reader->empty_ranges = mem_zalloc(sizeof *reader->empty_ranges << RANGE_BITS);
    }
    struct empty_range *range = &reader->empty_ranges[hash_bits(get_be(key.ptr, ROW_PREFIX_BYTES), RANGE_BITS)];
    if (range->txn != 0 && range->txn == mdb_txn_id(reader->txn) && is_in_range(range, key)) {
        return ERR_NOT_FOUND;
    }
    /* A renewed cursor searches from the root, and does not look at the leaf of its last get. */
    TRY(state_err_of(mdb_cursor_renew(reader->txn, reader->get_cursor)));
    enum err err = get_with_cursor(reader, reader->get_cursor, key, out);
    if (err == ERR_NOT_FOUND) {
        keep_range(range, mdb_txn_id(reader->txn), out);
    }
    return err;
}

enum err state_lookup_stored(struct view *view, struct bytes key, struct bytes *out)
{
    struct view_owner *owner = view->owner;
    struct row_gap gap;
    if (owner->txn == NULL) {
        TRY(get_below_overlays(owner, key, &gap.after));
    } else {
        TRY(owner->get_cursor != NULL ? get_in_snapshot(owner, key, &gap) : get_in_write_txn(owner, key, &gap));
    }
    *out = gap.after.value;
    if (owner->txn == NULL || state_is_large(gap.after)) {
        read_ahead_row(owner, gap.after.key, gap.after.value);
    }
    return OK;
}

static enum err seek_stored(struct view_owner *owner, const struct overlay_range *range, MDB_cursor **out_cursor,
                            struct overlay_row *out)
{
    struct table_cursor *table = NULL;
    struct row_gap gap;
    if (owner->txn == NULL) {
        TRY(table_cursor_of(owner->state, range->key, &table));
        *out_cursor = table->cursor;
    } else {
        TRY(state_cursor_of(owner, out_cursor));
    }
    if (range->is_backward) {
        TRY(state_seek_before(owner, *out_cursor, range->key, &gap));
        *out = gap.before;
    } else if (table != NULL && is_in_gap(table, range->key)) {
        *out = table->next;
    } else {
        TRY(state_seek_from(owner, *out_cursor, range->key, &gap));
        *out = gap.after;
        if (table != NULL && !gap.is_partial) {
            keep_gap(table, range->key, &gap);
        }
    }
    return OK;
}

static bool is_found_by_search(const struct view_owner *owner, struct overlay_row row)
{
    MDB_val k = state_val_of(row.key), v;
    return row.key.len == 0 || (mdb_get(owner->txn, owner->dbi, &k, &v) == 0 && v.mv_data == row.value.ptr);
}

static bool share_leaf_and_table(struct bytes a, struct bytes b)
{
    return a.len >= ROW_PREFIX_BYTES && b.len >= ROW_PREFIX_BYTES && state_share_leaf(a, b) &&
           memcmp(a.ptr, b.ptr, ROW_PREFIX_BYTES) == 0;
}

/* A branch whose children are swapped hides rows from searches, but not from a cursor's steps. Reducers may then have
 * written wrong rows, whose checksums and set hash are valid, so a copy must not take them. If searches find the first
 * and the last row of a leaf, they also reach that leaf for the rows between. */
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

/* Leaves the row `from` for the one with this key, which LMDB must have, and puts the cursor there. */
static enum err jump(struct view_owner *owner, MDB_cursor *cursor, struct overlay_row from, struct bytes key)
{
    struct row_gap gap;
    MDB_val current;
    TRY(state_verify_key(owner, from));
    if (bytes_eq(from.key, key) && mdb_cursor_get(cursor, &current, NULL, MDB_GET_CURRENT) == 0 &&
        current.mv_data == from.key.ptr) {
        return OK;
    }
    enum err err = state_find(cursor, key, false, &gap);
    TRY(err == ERR_NOT_FOUND ? ERR_CORRUPT : err);
    return state_verify_key(owner, gap.after);
}

/* Moves *row, which is one of LMDB's, past those that the overlay erases. It may also pass rows that it replaces.
 * A row between two steps needs no checksum. If it has taken the key of an erased row, either LMDB never had that key,
 * or it has it twice now, and a step finds the keys out of order. */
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
        TRY(overlay_row_is_stored(changed) ? OK : ERR_CORRUPT);
        span.last = is_known ? known->last : changed.key;
        if (is_known || slot == NULL) {
            TRY(jump(view->owner, cursor, *row, span.last));
        }
        if (slot == NULL) {
            slot = known;
            span.first = changed.key.ptr;
        }
        rows += is_known ? SPAN_ROWS_MIN : 1;
        TRY(state_step(cursor, span.last, range->is_backward, row));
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
        TRY(bytes_eq(changed.key, key) ? OK : state_verify_key(view->owner, *out));
        *out = changed;
        return OK;
    }
    if (range.bound.len == 0) {
        TRY(state_verify_key(view->owner, *out));
        return ERR_NOT_FOUND;
    }
    read_ahead_row(view->owner, out->key, out->value);
    return OK;
}
