/* The state file's free pages, measured in the background: a long free list takes too long for a worker. */
#ifndef BELFRY_FREE_PAGES_H
#define BELFRY_FREE_PAGES_H

#include "node/core/module.h"
#include "storage/state_space.h"

/* Returns the last measurement, less the reusable pages that rows have taken since. Any thread. */
struct state_free_pages free_pages_get(const struct node *node);

extern struct module free_pages_module;

#endif
