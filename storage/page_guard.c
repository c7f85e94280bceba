/* The walk from the root to the pages of a row. The format is that of LMDB 0.9, as in tree.c. Offsets are checked, so a
 * corrupt page ends the walk and is left to LMDB and the row's checksum. */
#include "storage/page_guard.h"

#include <stdlib.h>
#include <sys/param.h>

#include "storage/page_numbers.h"
#include "storage/state_inner.h"
#include "storage/tree.h"

enum { PAGE = TREE_PAGE_BYTES, DEPTH_MAX = 32 };
enum { HEAD = 16, FLAGS_AT = 10, LOWER_AT = 12, BRANCH = 1, LEAF = 2 };       /* struct MDB_page */
enum { NODE_HEAD = 8, NODE_FLAGS_AT = 4, NODE_KEY_LEN_AT = 6, NODE_BIG = 1 }; /* struct MDB_node */
enum { META_ROOT_AT = 128, META_LAST_PAGE_AT = 136 };                         /* struct MDB_meta */
enum { KNOWN_SLOTS = 4096, RECENT_LEAVES = 8, NO_PAGE = 0 /* a meta page is no child */ };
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
    uint64_t txn, root, last_page;        /* of the snapshot that was read last */
    const uint8_t *leaves[RECENT_LEAVES]; /* of that snapshot, by table: the next row is often on the same leaf */
    uint64_t known[KNOWN_SLOTS];          /* first pages of runs that were in memory */
    size_t misses_len;
    struct page_run misses[PAGE_GUARD_MISSES];
    struct guarded_rows partitions[];
};

/* ---- pages ---- */

static unsigned key_count(const uint8_t *page)
{
    unsigned lower = get16(page + LOWER_AT);
    return lower < HEAD || lower > PAGE ? 0 : (lower - HEAD) / 2;
}

static const uint8_t *node_at(const uint8_t *page, size_t i)
{
    unsigned offset = get16(page + HEAD + 2 * i);
    return page + (offset <= PAGE - NODE_HEAD ? offset : 0);
}

/* Without the bytes that would lie beyond the page. */
static struct bytes key_at(const uint8_t *page, size_t i)
{
    const uint8_t *node = node_at(page, i);
    size_t len = get16(node + NODE_KEY_LEN_AT), room = (size_t)(page + PAGE - node) - NODE_HEAD;
    return bytes_of(node + NODE_HEAD, len < room ? len : room);
}

/* A branch node starts with its child's number, a leaf node with the length of its value. */
static uint64_t low_number(const uint8_t *node)
{
    return get16(node) | (uint64_t)get16(node + 2) << 16;
}

static uint64_t child_at(const uint8_t *page, size_t i)
{
    const uint8_t *node = node_at(page, i);
    return low_number(node) | (uint64_t)get16(node + NODE_FLAGS_AT) << 32;
}

/* The first node from `low` on whose key is not below `key`, or with `above` is above it. */
static unsigned search(const uint8_t *page, unsigned low, struct bytes key, bool above)
{
    unsigned high = key_count(page);
    while (low < high) {
        unsigned middle = (low + high) / 2;
        if (bytes_cmp(key_at(page, middle), key) < (int)above) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

/* ---- the walk: each function returns false after a miss ---- */

static bool is_in_file(const struct page_guard *guard, struct page_run run)
{
    return run.first >= 2 && run.first <= guard->last_page && run.count <= guard->last_page - run.first + 1;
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

/* The overflow pages of a leaf's row; NO_PAGE if it has none. */
static struct page_run value_pages(const uint8_t *leaf, unsigned i)
{
    const uint8_t *node = node_at(leaf, i);
    struct bytes key = key_at(leaf, i);
    const uint8_t *data = key.ptr + key.len;
    if ((get16(node + NODE_FLAGS_AT) & NODE_BIG) == 0 || (size_t)(leaf + PAGE - data) < sizeof(uint64_t)) {
        return (struct page_run){NO_PAGE, 0};
    }
    return (struct page_run){get64(data), (HEAD - 1 + low_number(node)) / PAGE + 1};
}

/* Node `missed` of the page leads to a miss: adds the children or values of its neighbours, once in an attempt. */
static void read_ahead(struct page_guard *guard, const uint8_t *page, unsigned missed)
{
    if (page == NULL || guard->ahead == 0) {
        return;
    }
    bool is_branch = (get16(page + FLAGS_AT) & BRANCH) != 0;
    for (unsigned i = missed - MIN(missed, guard->ahead); i <= missed + guard->ahead && i < key_count(page); i++) {
        struct page_run run = is_branch ? (struct page_run){child_at(page, i), 1} : value_pages(page, i);
        if (run.count <= AHEAD_VALUE_PAGES && is_in_file(guard, run)) {
            (void)need(guard, run);
        }
    }
    guard->ahead = 0;
}

/* The overflow pages of a leaf's row, if the read would return that row. */
static bool need_value(struct page_guard *guard, const uint8_t *leaf, unsigned i, struct bytes key, enum way way)
{
    struct page_run run = value_pages(leaf, i);
    if (!is_in_file(guard, run)) {
        return true;
    }
    struct bytes found = key_at(leaf, i);
    bool is_wanted = way == WAY_GET
                         ? bytes_eq(found, key)
                         : found.len >= ROW_PREFIX_BYTES && memcmp(found.ptr, key.ptr, ROW_PREFIX_BYTES) == 0;
    if (!is_wanted || need(guard, run)) {
        return true;
    }
    read_ahead(guard, leaf, i);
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

/* A seek that goes beyond the end of its leaf. `returns`: it may return the nearest row there. */
static bool need_neighbour(struct page_guard *guard, uint64_t subtree, struct bytes key, enum way way, bool returns)
{
    struct place place;
    if (!descend(guard, subtree, key, &place)) { /* the key lies outside, so this follows the subtree's near edge */
        return false;
    }
    return place.leaf == NULL || !returns ||
           need_value(guard, place.leaf, way == WAY_BEFORE ? key_count(place.leaf) - 1 : 0, key, way);
}

static void forget_leaves(struct page_guard *guard)
{
    memset((void *)guard->leaves, 0, sizeof guard->leaves);
}

/* Two commits later the meta page names a newer root. The snapshot keeps that tree's pages from reuse, too, and most of
 * them are the same. */
static void follow_snapshot(struct page_guard *guard, uint64_t txn)
{
    if (txn != guard->txn) {
        const uint8_t *meta = guard->file.map + (txn & 1) * PAGE;
        guard->txn = txn;
        guard->root = get64(meta + META_ROOT_AT);
        guard->last_page = get64(meta + META_LAST_PAGE_AT);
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
    if (!is_inside(place.leaf, key) && !descend(guard, guard->root, key, &place)) {
        return false;
    }
    *recent = place.leaf;
    if (place.leaf == NULL) {
        return true;
    }
    unsigned i = search(place.leaf, 0, key, false);
    bool is_beyond = i == key_count(place.leaf);
    /* To find the row before a key, LMDB first goes to the row from that key on. */
    if (is_beyond && way != WAY_GET && !need_neighbour(guard, place.right, key, way, way == WAY_FROM)) {
        return false;
    }
    if (way != WAY_BEFORE) {
        return is_beyond || need_value(guard, place.leaf, i, key, way);
    }
    return i > 0 ? need_value(guard, place.leaf, i - 1, key, way) : need_neighbour(guard, place.left, key, way, true);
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
    follow_snapshot(guarded->guard, mdb_txn_id(view->owner->txn));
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

/* LMDB does not say where its map is. But a key lies in a leaf, and every page starts with its number. */
static const uint8_t *find_map(struct state_reader *reader)
{
    MDB_val key, value;
    if (mdb_cursor_get(reader->owner.cursor, &key, &value, MDB_FIRST) != 0) {
        return NULL;
    }
    const uint8_t *page = (const uint8_t *)key.mv_data - (uintptr_t)key.mv_data % PAGE;
    return page - get64(page) * PAGE;
}

struct page_guard *page_guard_new(struct state_reader *reader)
{
    CHECK(reader->open);
    const uint8_t *map = find_map(reader);
    if (map == NULL) {
        return NULL;
    }
    struct page_guard *guard =
        mem_zalloc(sizeof *guard + reader->state->options.partitions * sizeof *guard->partitions);
    CHECK(mdb_env_get_fd(reader->state->env, &guard->file.fd) == 0);
    guard->file.map = map;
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
