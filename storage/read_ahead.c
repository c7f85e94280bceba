/* Recognises scans by the pages that a reader has visited, and requests the pages that they will need next. */
#include "storage/read_ahead.h"

#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>

#include "node/base/clock.h"
#include "storage/lmdb_page.h"
#include "storage/state_inner.h"

enum {
    SCAN_STREAK = 3,
    WINDOW_PAGES = 128,
    ADAPTIVE_RUNS = 32, /* leaves or values in a window that is requested all at once */
    BULK_REQUESTS = 8,  /* in flight; a sync of the log may have to wait behind them */
    REST_NS_MAX = 100000000,
    VISIT_SLOTS = 1021
};

/* A leaf, or a large value by its first page. Scans are recognised by pages and not by cursors, because one cursor
 * serves many scans in turn: the writer's, for example, all topics of a partition. */
struct visit {
    uint64_t page;
    int streak;        /* its place in a sequence of neighbours, up to SCAN_STREAK; negative: in descending order */
    bool is_requested; /* and not reached yet */
};

struct read_ahead {
    int64_t rest_until_ns;
    uint64_t last_leaf;
    struct visit visits[VISIT_SLOTS]; /* direct-mapped */
};

/* A node of a branch stands for its child, and a node of a leaf for its large value. */
struct position {
    const uint8_t *page;
    int index;
};

void read_ahead_set_mode(struct state_reader *reader, enum read_ahead_mode mode)
{
    reader->owner.read_ahead_mode = mode;
}

void read_ahead_set_resident(struct state *state, bool is_resident)
{
    if (state->is_resident != is_resident) {
        state->is_resident = is_resident;
    }
}

bool read_ahead_is_resident(const struct state *state)
{
    return state->is_resident;
}

static bool is_bulk(const struct view_owner *owner)
{
    return owner->read_ahead_mode != READ_AHEAD_ADAPTIVE;
}

/* ---- the tree ---- */

static struct page_run run_at(struct position at)
{
    return pages_below(at.page, (unsigned)at.index);
}

/* Moves to the nearest node with pages in a direction, 1 or -1. Returns false at the end of the page. */
static bool advance(const struct view_owner *owner, struct position *at, int direction)
{
    for (at->index += direction; at->index >= 0 && at->index < (int)key_count(at->page); at->index += direction) {
        if (state_tree_contains(&owner->tree, run_at(*at))) {
            return true;
        }
    }
    return false;
}

/* Returns the key's leaf, or NULL. LMDB has just taken this path, so its pages are in memory. */
static const uint8_t *descend(const struct view_owner *owner, struct bytes key, struct position *out_parent)
{
    struct page_run run = {owner->tree.root, 1};
    *out_parent = (struct position){0};
    for (unsigned depth = 0; depth < DEPTH_MAX && state_tree_contains(&owner->tree, run); depth++) {
        const uint8_t *page = owner->state->map + run.first * PAGE;
        if (key_count(page) == 0) {
            break;
        }
        if (!is_branch(page)) {
            return page;
        }
        *out_parent = (struct position){page, (int)search(page, 1, key, true) - 1};
        run = run_at(*out_parent);
    }
    return NULL;
}

/* Returns a number outside the tree if the address is not in the map, as with a page of a write transaction. */
static uint64_t page_number(const struct view_owner *owner, const uint8_t *address)
{
    const uint8_t *map = owner->state->map;
    return ((uintptr_t)address - (uintptr_t)map) / PAGE;
}

/* ---- visits ---- */

static struct visit recall(const struct view_owner *owner, uint64_t page)
{
    struct visit visit = owner->read_ahead->visits[page % VISIT_SLOTS];
    return visit.page == page ? visit : (struct visit){0};
}

static void remember(struct view_owner *owner, struct visit visit)
{
    owner->read_ahead->visits[visit.page % VISIT_SLOTS] = visit;
}

static int neighbour_streak(const struct view_owner *owner, struct position at, int direction)
{
    return advance(owner, &at, direction) ? recall(owner, run_at(at).first).streak : 0;
}

/* Notes that the reader has reached this node. Returns the direction of its scan, or 0 if there is none. */
static int note_visit(struct view_owner *owner, struct position at)
{
    uint64_t page = run_at(at).first;
    int streak = is_bulk(owner) ? SCAN_STREAK : recall(owner, page).streak;
    if (abs(streak) < SCAN_STREAK) {
        int before = neighbour_streak(owner, at, -1), after = neighbour_streak(owner, at, 1);
        if (before > 0) {
            streak = MIN(before + 1, SCAN_STREAK);
        } else if (after < 0 || after == 1) {
            streak = -MIN(abs(after) + 1, SCAN_STREAK);
        } else {
            streak = 1;
        }
    }
    remember(owner, (struct visit){.page = page, .streak = streak});
    return streak / SCAN_STREAK;
}

static bool is_missing(const struct view_owner *owner, struct page_run run)
{
    struct mapped_file file = state_map_file(owner->state);
    return !recall(owner, run.first).is_requested && !page_cache_has(&file, run);
}

/* ---- requests ---- */

static void load(struct view_owner *owner, const struct page_run *runs, size_t len)
{
    struct mapped_file file = state_map_file(owner->state);
    int64_t rest_ns = owner->read_ahead->rest_until_ns - clock_boot_ns(clock_system());
    if (rest_ns > 0) {
        (void)usleep((useconds_t)(rest_ns / 1000));
    }
    int64_t began_ns = clock_boot_ns(clock_system());
    /* An error is left to LMDB's own read. */
    if (page_cache_load(&file, runs, len) != ERR_IO && owner->read_ahead_mode == READ_AHEAD_PACED) {
        int64_t now_ns = clock_boot_ns(clock_system());
        owner->read_ahead->rest_until_ns = now_ns + MIN(now_ns - began_ns, REST_NS_MAX);
    }
}

static void request(struct view_owner *owner, struct page_run *runs, size_t len)
{
    len = page_runs_merge(runs, len);
    if (is_bulk(owner)) {
        for (size_t i = 0; i < len; i += BULK_REQUESTS) {
            load(owner, runs + i, MIN(len - i, BULK_REQUESTS));
        }
    } else {
        struct mapped_file file = state_map_file(owner->state);
        page_cache_advise(&file, runs, len);
    }
}

/* Requests the pages of this node, and of those that follow it in the direction. */
static void request_window(struct view_owner *owner, struct position at, int direction)
{
    struct page_run runs[WINDOW_PAGES];
    size_t len = 0, runs_max = is_bulk(owner) ? WINDOW_PAGES : ADAPTIVE_RUNS;
    uint64_t pages = 0;
    do {
        struct page_run run = runs[len++] = run_at(at);
        pages += run.count;
        remember(owner, (struct visit){.page = run.first, .streak = direction * SCAN_STREAK, .is_requested = true});
    } while (len < runs_max && advance(owner, &at, direction) && pages + run_at(at).count <= WINDOW_PAGES);
    request(owner, runs, len);
}

/* ---- rows ---- */

/* A scan enters and leaves a leaf at its ends, so other rows need no search for the parent. */
static void visit_leaf(struct view_owner *owner, const uint8_t *leaf, struct bytes key)
{
    struct position at;
    uint64_t number = page_number(owner, leaf);
    if (number == owner->read_ahead->last_leaf ||
        (key.ptr != key_at(leaf, 0).ptr && key.ptr != key_at(leaf, key_count(leaf) - 1).ptr) ||
        descend(owner, key, &at) != leaf || at.page == NULL) {
        return;
    }
    owner->read_ahead->last_leaf = number;
    int direction = note_visit(owner, at);
    if (direction != 0 && advance(owner, &at, direction) && is_missing(owner, run_at(at))) {
        request_window(owner, at, direction);
    }
}

static void visit_value(struct view_owner *owner, struct position at)
{
    struct page_run run = run_at(at);
    if (!state_tree_contains(&owner->tree, run)) {
        return;
    }
    bool is_cold = is_missing(owner, run);
    int direction = note_visit(owner, at);
    if (is_cold && direction != 0) {
        request_window(owner, at, direction);
        (void)note_visit(owner, at); /* it is reached already */
    } else if (is_cold && run.count > 1) {
        request(owner, &run, 1);
    }
}

void read_ahead_visit(struct view_owner *owner, struct bytes key, struct bytes value)
{
    bool is_large = value.len > 0 && (uintptr_t)value.ptr % PAGE == HEAD; /* where a leaf has its index of nodes */
    bool is_mapped = state_tree_contains(&owner->tree, (struct page_run){page_number(owner, key.ptr), 1});
    struct position parent;
    const uint8_t *leaf = is_mapped ? page_around(key.ptr) : descend(owner, key, &parent);
    if (leaf == NULL || key_count(leaf) == 0) {
        return;
    }
    if (owner->read_ahead == NULL) {
        owner->read_ahead = mem_zalloc(sizeof *owner->read_ahead);
    }
    if (is_large || !is_mapped) {
        unsigned index = search(leaf, 0, key, false);
        if (index == key_count(leaf)) {
            return;
        }
        key = key_at(leaf, index);
        if (is_large) {
            visit_value(owner, (struct position){leaf, (int)index});
        }
    }
    visit_leaf(owner, leaf, key);
}
