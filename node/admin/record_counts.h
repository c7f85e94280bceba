/* How many records of each table this node's partitions have. */
#ifndef BELFRY_RECORD_COUNTS_H
#define BELFRY_RECORD_COUNTS_H

#include "node/core/node.h"
#include "storage/state.h"

/* By table. The sum of `led` over all nodes is the cluster's. */
struct record_counts {
    uint64_t held[STATE_TABLES], led[STATE_TABLES];
};

/* Returns false if the state cannot be read. A partition that is being filled or erased has only some of its rows, so
 * it does not count. Any thread. */
bool record_counts_take(struct node *node, struct record_counts *out);

#endif
