/* Predicts which pages LMDB reads to store an overlay's rows, and keeps a window of them in flight. */
#include "storage/flush_pages.h"

#include <sys/param.h>

#include "storage/lmdb_page.h"
#include "storage/state_inner.h"
#include "storage/state_overlays.h"

enum { UPPER_AT = 14, NODE_INDEX_BYTES = 2 };    /* struct MDB_page */
enum { FILL_BYTES_MIN = (PAGE - HEAD) / 4 };     /* below it, LMDB takes rows from a sibling, or merges with it */
enum { LEFT = DEPTH_MAX, RIGHT, VALUE, LEVELS }; /* after the tree's own */
enum { FEW_ROWS_SHARE = 16, SAMPLE_SHARE = 8 };  /* one in so many */

/* In flush_pages.unreached, each is followed by its key. */
struct unreached_row {
    uint16_t key_len;
    bool is_erased;
};

/* The rows come in key order, so a page is needed several times in a row, or never again. */
struct flush_walk {
    struct mapped_file file;
    struct state_tree tree;
    struct buf *missing, *unreached;
    size_t rows, unreached_rows;
    bool is_sample;
    struct {
        uint64_t number;
        bool is_in_memory;
    } last[LEVELS];
    const uint8_t *leaf; /* that has lost a row last, */
    int64_t leaf_bytes;  /* and what remains in it */
};

/* Returns NULL unless the page is in memory. */
static const uint8_t *need(struct flush_walk *walk, unsigned level, uint64_t number)
{
    const struct page_run run = {number, 1};
    if (!state_tree_contains(&walk->tree, run)) {
        return NULL;
    }
    if (walk->last[level].number != number) {
        walk->last[level].number = number;
        walk->last[level].is_in_memory = page_cache_has(&walk->file, run);
        if (!walk->last[level].is_in_memory) {
            buf_add(walk->missing, &run, sizeof run);
        }
    }
    return walk->last[level].is_in_memory ? walk->file.map + number * PAGE : NULL;
}

/* Returns whether the leaf has too few rows without this one. */
static bool erase_node(struct flush_walk *walk, const uint8_t *leaf, unsigned i)
{
    if (walk->leaf != leaf) {
        walk->leaf = leaf;
        walk->leaf_bytes = PAGE - get16(leaf + UPPER_AT) + (int64_t)key_count(leaf) * NODE_INDEX_BYTES;
    }
    const uint64_t value_bytes = value_pages(leaf, i).count > 0 ? sizeof(uint64_t) : low_number(node_at(leaf, i));
    const uint64_t node_bytes = NODE_HEAD + key_at(leaf, i).len + value_bytes;
    walk->leaf_bytes -= (int64_t)(NODE_INDEX_BYTES + node_bytes + node_bytes % 2);
    return walk->leaf_bytes < FILL_BYTES_MIN;
}

/* `left` and `right`: its siblings below the same parent, or NO_PAGE. */
static void visit_leaf(struct flush_walk *walk, const uint8_t *leaf, uint64_t left, uint64_t right, struct bytes key,
                       bool is_erased)
{
    const unsigned i = search(leaf, 0, key, false);
    if (i == key_count(leaf) || !bytes_eq(key_at(leaf, i), key)) {
        return;
    }
    (void)need(walk, VALUE, value_pages(leaf, i).first); /* it says how many pages the old value frees */
    if (!is_erased) {
        return;
    }
    const bool is_underfull = walk->is_sample || erase_node(walk, leaf, i); /* a sample skips the leaf's other rows */
    if (is_underfull) {
        (void)need(walk, LEFT, left);
    }
    const bool may_be_last = walk->is_sample || i + 1 == key_count(leaf); /* the cursor moves on to the next row */
    if ((is_underfull && left == NO_PAGE) || may_be_last) {
        (void)need(walk, RIGHT, right);
    }
}

static void note_unreached(struct flush_walk *walk, struct bytes key, bool is_erased)
{
    const struct unreached_row row = {(uint16_t)key.len, is_erased};
    buf_add(walk->unreached, &row, sizeof row);
    buf_add(walk->unreached, key.ptr, key.len);
    walk->unreached_rows++;
}

static void visit_key(struct flush_walk *walk, struct bytes key, bool is_erased)
{
    uint64_t number = walk->tree.root, left = NO_PAGE, right = NO_PAGE;
    for (unsigned depth = 0; depth < DEPTH_MAX; depth++) {
        const uint8_t *page = need(walk, depth, number);
        if (page == NULL) {
            note_unreached(walk, key, is_erased);
            break;
        }
        if (key_count(page) == 0) {
            break;
        }
        if (!is_branch(page)) {
            visit_leaf(walk, page, left, right, key, is_erased);
            break;
        }
        const unsigned i = search(page, 1, key, true) - 1;
        number = child_at(page, i);
        left = i > 0 ? child_at(page, i - 1) : NO_PAGE;
        right = i + 1 < key_count(page) ? child_at(page, i + 1) : NO_PAGE;
    }
}

static enum err visit_row(void *ctx, struct overlay_row row)
{
    struct flush_walk *walk = ctx;
    walk->rows++;
    visit_key(walk, row.key, row.value.len == 0);
    return OK;
}

/* Fibonacci hashing spreads the sample evenly, and keeps it out of step with any pattern in the rows. */
static enum err sample_row(void *ctx, struct overlay_row row)
{
    struct flush_walk *walk = ctx;
    if ((uint32_t)(walk->rows++ * UINT32_C(0x9E3779B9)) <= UINT32_MAX / SAMPLE_SHARE) {
        visit_key(walk, row.key, row.value.len == 0);
    }
    return walk->missing->len > 0 ? ERR_NOT_FOUND : OK;
}

static void visit_unreached(struct flush_walk *walk, struct bytes rows)
{
    struct unreached_row row;
    for (size_t at = 0; at < rows.len; at += sizeof row + row.key_len) {
        memcpy(&row, rows.ptr + at, sizeof row);
        visit_key(walk, bytes_of(rows.ptr + at + sizeof row, row.key_len), row.is_erased);
    }
}

static size_t missing_len(const struct flush_pages *pages)
{
    return pages->missing.len / sizeof(struct page_run);
}

static struct flush_walk begin_walk(struct flush_pages *pages, const struct state *state)
{
    pages->missing.len = pages->requested = pages->loaded = 0;
    return (struct flush_walk){state_map_file(state), state_map_tree(state, state_last_txn(state)), &pages->missing,
                               &pages->unreached};
}

static bool sample_misses(struct flush_pages *pages, const struct state *state, const uint16_t *partitions, size_t len)
{
    struct flush_walk walk = begin_walk(pages, state);
    walk.is_sample = true;
    for (size_t i = 0; i < len; i++) {
        if (overlay_each(state_overlay_of(&state->writer.views[partitions[i]]), sample_row, &walk) != OK) {
            return true;
        }
    }
    return false;
}

static void find_missing(struct flush_pages *pages, const struct state *state, const uint16_t *partitions, size_t len)
{
    const struct bytes chosen = bytes_of(partitions, len * sizeof *partitions);
    struct buf earlier = pages->unreached;
    struct flush_walk walk = begin_walk(pages, state);
    pages->unreached = (struct buf){0};
    if (pages->has_missed_few && bytes_eq(buf_bytes(&pages->walked), chosen)) {
        visit_unreached(&walk, buf_bytes(&earlier));
    } else {
        for (size_t i = 0; i < len; i++) {
            CHECK(overlay_each(state_overlay_of(&state->writer.views[partitions[i]]), visit_row, &walk) == OK);
        }
        pages->has_missed_few = MAX(walk.unreached_rows, missing_len(pages)) * FEW_ROWS_SHARE < walk.rows;
        pages->walked.len = 0;
        buf_add(&pages->walked, chosen.ptr, chosen.len);
    }
    buf_free(&earlier);
}

/* Waits for the oldest request, and passes over those that have arrived with it. */
static enum err load_next(struct flush_pages *pages, const struct mapped_file *file, size_t in_flight)
{
    const struct page_run *runs = (const void *)pages->missing.ptr;
    const size_t until = MAX(pages->requested, MIN(pages->loaded + in_flight, missing_len(pages)));
    page_cache_advise(file, runs + pages->requested, until - pages->requested);
    pages->total += until - pages->requested;
    pages->requested = until;
    TRY(page_cache_load(file, &runs[pages->loaded], 1));
    do {
        pages->loaded++;
    } while (pages->loaded < until && page_cache_has(file, runs[pages->loaded]));
    return OK;
}

bool flush_pages_step(struct flush_pages *pages, const struct state *state, const uint16_t *partitions, size_t len,
                      size_t in_flight)
{
    if (atomic_load_explicit(&state->is_resident, memory_order_relaxed)) {
        return true;
    }
    if (pages->rounds == 0 && !sample_misses(pages, state, partitions, len)) {
        return true;
    }
    if (pages->rounds == 0 || (pages->loaded == missing_len(pages) && pages->rounds < FLUSH_PAGES_ROUNDS)) {
        find_missing(pages, state, partitions, len);
        pages->rounds = missing_len(pages) == 0 ? FLUSH_PAGES_ROUNDS : pages->rounds + 1;
    }
    if (pages->loaded == missing_len(pages)) {
        return true;
    }
    const struct mapped_file file = state_map_file(state);
    if (load_next(pages, &file, in_flight) != OK) { /* LMDB reads the pages, or meets the error, by itself */
        pages->loaded = missing_len(pages);
        pages->rounds = FLUSH_PAGES_ROUNDS;
    }
    return false;
}

void flush_pages_reset(struct flush_pages *pages)
{
    buf_free(&pages->missing);
    buf_free(&pages->unreached);
    buf_free(&pages->walked);
    *pages = (struct flush_pages){.total = pages->total};
}
