/* Which partitions have no leader, as this node sees it. Any thread may ask. */
#ifndef BELFRY_LEADERLESS_H
#define BELFRY_LEADERLESS_H

#include "node/core/node.h"

bool leaderless_now(const struct node *node, unsigned partition);
/* Whether it has had none for longer than a failover takes. */
bool leaderless_is_down(const struct node *node, unsigned partition);
/* Whether a query that reads the partitions from `first` to `last` does without this one: it has tolerates_outages,
 * reads several, and this one is down. Then ctx->rows returns NULL for it. */
bool query_skips_partition(const struct node *node, const struct op *op, unsigned first, unsigned last,
                           unsigned partition);

#endif
