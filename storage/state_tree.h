/* The pages of a snapshot. */
#ifndef BELFRY_STORAGE_STATE_TREE_H
#define BELFRY_STORAGE_STATE_TREE_H

#include "storage/page_cache.h"

/* All zero if it is unknown. */
struct state_tree {
    uint64_t root, last_page;
};

static inline bool state_tree_contains(const struct state_tree *tree, struct page_run run)
{
    return run.first >= 2 && run.first <= tree->last_page && run.count <= tree->last_page - run.first + 1;
}

#endif
