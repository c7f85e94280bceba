/* The walk from the root to the pages of a row. A corrupt page ends the walk, and is left to LMDB and the row's
 * checksum. */
#include "storage/page_guard.h"

#include <stdlib.h>
#include <sys/param.h>

#include "storage/key_order.h"
#include "storage/lmdb_page.h"
#include "storage/state_search.h"

enum { KNOWN_SLOTS = 4096, RECENT_LEAVES = 8 };
enum { AHEAD_AFTER = 6 /* attempts; a single row needs fewer */, AHEAD_DOUBLINGS = 6, AHEAD_VALUE_PAGES = 32 };

enum way { WAY_GET, WAY_FROM, WAY_BEFORE };

struct guarded_rows {
    struct rows rows;
    struct page_guard *guard;
    struct view *view;
};

struct page_guard {
    struct mapped_file file;
    bool is_active, is_repeated;
    unsigned ahead;                       /* neighbours on each side of the first miss */
    uint64_t txn;                         /* of the snapshot that was read last */
    struct state_tree tree;               /* of that snapshot */
    const uint8_t *leaves[RECENT_LEAVES]; /* of that snapshot, by table: the next row is often on the same leaf */
    uint64_t known[KNOWN_SLOTS];          /* first pages of runs that were in memory */
    size_t misses_len;
    struct page_run misses[PAGE_GUARD_MISSES];
    struct guarded_rows partitions[];
};

/* ---- the walk: each function returns false after a miss ---- */

static bool is_in_file(const struct page_guard *guard, struct page_run run)
{
    return state_tree_contains(&guard->tree, run);
}

static bool need(struct page_guard *guard, struct page_run run)
{
    uint64_t *known = &guard->known[run.first % KNOWN_SLOTS];
    if (*known == run.first) {
        return true;
    }
    for (size_t i = guard->misses_len; i > 0; i--) {
        if (guard->misses[i - 1].first == run.first) {
            return false;
        }
    }
    if (page_cache_has(&guard->file, run)) {
        *known = run.first;
        return true;
    }
    if (guard->misses_len < PAGE_GUARD_MISSES) {
        guard->misses[guard->misses_len++] = run;
    }
    return false;
}

/* Node `missed` of the page leads to a miss: adds the children or values of its neighbours, once in an attempt. */
static void read_ahead(struct page_guard *guard, const uint8_t *page, unsigned missed)
{
    if (page == NULL || guard->ahead == 0) {
        return;
    }
    for (unsigned i = missed - MIN(missed, guard->ahead); i <= missed + guard->ahead && i < key_count(page); i++) {
        struct page_run run = pages_below(page, i);
        if (run.count <= AHEAD_VALUE_PAGES && is_in_file(guard, run)) {
            (void)need(guard, run);
        }
    }
    guard->ahead = 0;
}

/* A row of a leaf. Past either end of the tree, or in a corrupt one, it has no leaf. */
struct leaf_row {
    const uint8_t *leaf;
    unsigned index;
};

static struct bytes key_of(struct leaf_row row)
{
    return row.leaf == NULL ? BYTES_NONE : key_at(row.leaf, row.index);
}

static bool is_large(const struct page_guard *guard, struct leaf_row row)
{
    return row.leaf != NULL && is_in_file(guard, value_pages(row.leaf, row.index));
}

/* The row's overflow pages. */
static bool need_value(struct page_guard *guard, struct leaf_row row)
{
    if (!is_large(guard, row) || need(guard, value_pages(row.leaf, row.index))) {
        return true;
    }
    read_ahead(guard, row.leaf, row.index);
    return false;
}

/* A leaf, and the subtrees on either side of it. */
struct place {
    const uint8_t *leaf; /* NULL: the tree is empty or corrupt */
    uint64_t left, right;
};

static bool descend(struct page_guard *guard, uint64_t number, struct bytes key, struct place *out)
{
    const uint8_t *parent = NULL;
    unsigned i = 0;
    *out = (struct place){NULL, NO_PAGE, NO_PAGE};
    for (unsigned depth = 0; depth < DEPTH_MAX && is_in_file(guard, (struct page_run){number, 1}); depth++) {
        if (!need(guard, (struct page_run){number, 1})) {
            read_ahead(guard, parent, i);
            return false;
        }
        const uint8_t *page = guard->file.map + number * PAGE;
        unsigned flags = get16(page + FLAGS_AT), count = key_count(page);
        if (count == 0 || (flags & BRANCH) == 0) {
            out->leaf = count > 0 && (flags & LEAF) != 0 ? page : NULL;
            break;
        }
        parent = page;
        i = search(page, 1, key, true) - 1; /* the first key of a branch is implicit */
        out->left = i > 0 ? child_at(page, i - 1) : out->left;
        out->right = i + 1 < count ? child_at(page, i + 1) : out->right;
        number = child_at(page, i);
    }
    return true;
}

/* Finds the row with this index in the key's leaf, or in the adjacent leaf if the index lies outside. */
static bool need_leaf_row(struct page_guard *guard, struct bytes key, const uint8_t *leaf, int index,
                          struct leaf_row *out)
{
    const int count = (int)key_count(leaf);
    struct place place;
    *out = (struct leaf_row){0};
    if (index >= 0 && index < count) {
        *out = (struct leaf_row){leaf, (unsigned)index};
        return true;
    }
    /* The key lies outside the subtree, so the second descent follows its near edge. */
    if (!descend(guard, guard->tree.root, key, &place) ||
        !descend(guard, index < 0 ? place.left : place.right, key, &place)) {
        return false;
    }
    if (place.leaf != NULL) {
        const int other_count = (int)key_count(place.leaf);
        index = index < 0 ? MAX(other_count + index, 0) : MIN(index - count, other_count - 1);
        *out = (struct leaf_row){place.leaf, (unsigned)index};
    }
    return true;
}

/* What state_confirm_miss reads of a neighbour: its value, or else the key of the row at `outer`. */
static bool need_neighbour(struct page_guard *guard, struct bytes key, struct leaf_row row, const uint8_t *leaf,
                           int outer)
{
    if (!is_large(guard, row) || key_is_near(key_of(row), key)) {
        return need_value(guard, row);
    }
    return need_leaf_row(guard, key, leaf, outer, &row);
}

/* As state_seek: the row that it finds, and the one on the other side of the key. */
static bool need_seek(struct page_guard *guard, struct bytes key, struct leaf_row found, struct leaf_row behind)
{
    const bool reads_found = is_large(guard, found) && state_may_matter(key_of(found), key, key_of(behind));
    const bool has_found = !reads_found || need_value(guard, found);
    const bool reads_behind = is_large(guard, behind) && state_may_hide_rows(key_of(behind), key, key_of(found));
    return (!reads_behind || need_value(guard, behind)) && has_found;
}

static void forget_leaves(struct page_guard *guard)
{
    memset((void *)guard->leaves, 0, sizeof guard->leaves);
}

static void follow_snapshot(struct page_guard *guard, const struct view_owner *owner)
{
    uint64_t txn = mdb_txn_id(owner->txn);
    guard->tree = owner->tree;
    if (txn != guard->txn) {
        guard->txn = txn;
        forget_leaves(guard);
    }
}

static bool is_inside(const uint8_t *leaf, struct bytes key)
{
    return leaf != NULL && bytes_cmp(key_at(leaf, 0), key) < 0 &&
           bytes_cmp(key, key_at(leaf, key_count(leaf) - 1)) <= 0;
}

static bool need_row(struct page_guard *guard, struct bytes key, enum way way)
{
    const uint8_t **recent = &guard->leaves[key.ptr[ROW_PREFIX_BYTES - 1] % RECENT_LEAVES];
    struct place place = {*recent, NO_PAGE, NO_PAGE};
    if (!is_inside(place.leaf, key) && !descend(guard, guard->tree.root, key, &place)) {
        return false;
    }
    *recent = place.leaf;
    if (place.leaf == NULL) {
        return true;
    }
    const int i = (int)search(place.leaf, 0, key, false);
    struct leaf_row before, after;
    if (!need_leaf_row(guard, key, place.leaf, i, &after)) {
        return false;
    }
    if (way != WAY_BEFORE && bytes_eq(key_of(after), key)) {
        return need_value(guard, after);
    }
    if (!need_leaf_row(guard, key, place.leaf, i - 1, &before)) {
        return false;
    }
    if (way != WAY_GET) {
        return way == WAY_FROM ? need_seek(guard, key, after, before) : need_seek(guard, key, before, after);
    }
    const bool has_before = need_neighbour(guard, key, before, place.leaf, i - 2);
    return need_neighbour(guard, key, after, place.leaf, i + 1) && has_before;
}

/* ---- rows ---- */

/* NULL: the read misses. */
static struct rows *admit(struct rows *rows, uint8_t table, struct bytes key, enum way way)
{
    const struct guarded_rows *guarded = container_of(rows, struct guarded_rows, rows);
    struct view *view = guarded->view;
    uint8_t raw_key[ROW_KEY_MAX];
    if (!guarded->guard->is_active || key.len > ROW_KEY_MAX - ROW_PREFIX_BYTES) {
        return &view->rows;
    }
    follow_snapshot(guarded->guard, view->owner);
    struct bytes stored = bytes_of(raw_key, row_key(raw_key, view->prefix, table, key));
    return need_row(guarded->guard, stored, way) ? &view->rows : NULL;
}

static enum err guarded_get(struct rows *rows, uint8_t table, struct bytes key, struct bytes *out)
{
    struct rows *inner = admit(rows, table, key, WAY_GET);
    return inner == NULL ? ERR_NOT_FOUND : rows_get(inner, table, key, out);
}

static enum err guarded_seek_ge(struct rows *rows, uint8_t table, struct bytes from, struct bytes *out_key,
                                struct bytes *out_value)
{
    struct rows *inner = admit(rows, table, from, WAY_FROM);
    return inner == NULL ? ERR_NOT_FOUND : rows_seek_ge(inner, table, from, out_key, out_value);
}

static enum err guarded_seek_lt(struct rows *rows, uint8_t table, struct bytes before, struct bytes *out_key,
                                struct bytes *out_value)
{
    struct rows *inner = admit(rows, table, before, WAY_BEFORE);
    return inner == NULL ? ERR_NOT_FOUND : rows_seek_lt(inner, table, before, out_key, out_value);
}

static const struct rows_ops first_ops = {.get = guarded_get, .seek_ge = guarded_seek_ge, .seek_lt = guarded_seek_lt};
static const struct rows_ops repeated_ops = {
    .get = guarded_get, .seek_ge = guarded_seek_ge, .seek_lt = guarded_seek_lt, .is_cold = true};

struct rows *page_guard_rows(struct page_guard *guard, struct rows *rows)
{
    struct view *view = container_of(rows, struct view, rows);
    struct guarded_rows *guarded = &guard->partitions[view->partition];
    *guarded = (struct guarded_rows){{guard->is_repeated ? &repeated_ops : &first_ops}, guard, view};
    return &guarded->rows;
}

/* ---- the guard ---- */

struct page_guard *page_guard_new(struct state_reader *reader)
{
    CHECK(reader->open);
    struct mapped_file file = state_map_file(reader->state);
    if (file.map == NULL) {
        return NULL;
    }
    struct page_guard *guard =
        mem_zalloc(sizeof *guard + reader->state->options.partitions * sizeof *guard->partitions);
    guard->file = file;
    return guard;
}

void page_guard_free(struct page_guard *guard)
{
    free(guard);
}

const struct mapped_file *page_guard_file(const struct page_guard *guard)
{
    return &guard->file;
}

void page_guard_forget(struct page_guard *guard)
{
    memset(guard->known, 0, sizeof guard->known);
    forget_leaves(guard);
}

void page_guard_begin(struct page_guard *guard, unsigned attempts)
{
    guard->is_active = true;
    guard->is_repeated = attempts > 0;
    guard->ahead = attempts < AHEAD_AFTER ? 0 : 2U << MIN(attempts - AHEAD_AFTER, AHEAD_DOUBLINGS);
    guard->misses_len = 0;
}

size_t page_guard_misses(const struct page_guard *guard, const struct page_run **out)
{
    if (out != NULL) {
        *out = guard->misses;
    }
    return guard->misses_len;
}

void page_guard_end(struct page_guard *guard)
{
    guard->is_active = false;
    guard->misses_len = 0;
}
