/* Reads the pages of a B-tree in file order, level by level, within a bound of memory.
 *
 * Neighbours in key order are scattered over the file, so a depth-first walk costs one disk request for each page.
 * Here a visited page only queues its children, each with the keys that it must be checked against. A level's queue is
 * sorted by page number, and several threads read it in large extents, which skip long gaps. Large values are the level
 * below the leaves.
 *
 * Invariant: each queued item is visited, and its children are queued exactly once. Two rules bound the memory:
 * 1. When a queue is full, its parents' level pauses until it is drained.
 * 2. That alone would spread each queue of leaves thinly over the whole file. So if the leaves will not fit, the file
 *    is divided into windows. The leaves' parents are visited again for each window, and queue only the leaves in it.
 */
#ifndef BELFRY_STORAGE_TREE_SWEEP_H
#define BELFRY_STORAGE_TREE_SWEEP_H

#include "node/base/bytes.h"

enum { SWEEP_PAGE_BYTES = 4096, SWEEP_THREADS_MAX = 8 };

struct sweep_item {
    uint64_t page;
    uint32_t pages, value_bytes;
    unsigned level;            /* the root has 0, and large values have the tree's depth */
    struct bytes from, before; /* a page's bounds, where NULL is none; `from` is also a large value's key */
    bool is_repeat;            /* it was visited for an earlier window */
};

struct sweep_options {
    int fd;
    uint64_t file_pages;
    unsigned depth, threads;
    uint64_t fanout;     /* an estimate of the leaves for each branch */
    size_t memory_bytes; /* for the queues. Each thread adds a buffer, and the children of one extent */
    /* `data` is NULL if the extent cannot be read: the bad sector may lie in a gap, so the item needs its own read. */
    void (*visit)(void *ctx, unsigned thread, const struct sweep_item *item, const uint8_t *data);
    /* Called before each read. It may sleep; false ends the sweep. */
    bool (*may_read)(void *ctx);
    void *ctx;
};

struct tree_sweep;

struct tree_sweep *tree_sweep_new(const struct sweep_options *options);
void tree_sweep_free(struct tree_sweep *sweep);
/* Queues the root, or a child of the item that is being visited. Copies the keys. Items must not overlap. */
void tree_sweep_add(struct tree_sweep *sweep, const struct sweep_item *item);
void tree_sweep_run(struct tree_sweep *sweep);

/* Whether the leaf is in the current window, and may be queued now. If it is in a later one, its parent is visited
 * again. */
bool tree_sweep_admits_leaf(struct tree_sweep *sweep, unsigned thread, uint64_t page);
/* Returns the pages if they are in the extent that the thread is visiting, or else NULL. */
const uint8_t *tree_sweep_buffered(const struct tree_sweep *sweep, unsigned thread, uint64_t page, uint64_t pages);

#endif
