/* The restart with which a node returns the disk space of partitions that have moved (reclaim.c). */
#ifndef BELFRY_RECLAIM_H
#define BELFRY_RECLAIM_H

#include "node/core/node.h"

/* The node does not restart for that within the next `ms`. Any thread. */
void reclaim_postpone(struct node *node, int64_t ms);
/* Announces the node's absence, and restarts it to compact. `reason` is for the log. */
void reclaim_restart_and_compact(struct node_worker *worker, const char *reason);

#endif
