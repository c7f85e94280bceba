/* Each data partition's load (struct replica_weight) over the last --rebalance-after-s, in LAYOUT_LOAD_PERIODS periods.
 * Only its leader's reports count, since a replica that catches up applies more. Every node keeps its own history, in
 * memory. Any thread. */
#ifndef BELFRY_LOAD_HISTORY_H
#define BELFRY_LOAD_HISTORY_H

#include "cluster/layout.h"
#include "node/core/node.h"

/* Fills in `loads`. Periods before the node's start have none. */
void load_history_read(const struct node *node, struct layout_input *input);
/* Gives each partition's lowest load of the periods so far. Returns whether the history is complete. */
bool load_history_sustained(const struct node *node, uint32_t *out);
/* The average of the last period and the current one. */
uint64_t load_history_recent(const struct node *node, unsigned partition);
/* The pause between two steps of rebalancing; INT64_MAX if that is off. */
int64_t load_history_rest_ms(const struct node *node);

#endif
