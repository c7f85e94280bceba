/* Tells other nodes of commits at once. A node that watches an id (node/exec/reads/watch.h) and does not lead the
 * partition would hear of a commit with the next heartbeat, up to 50 ms later. So a node that watches anything tells
 * the others, and leaders tell it what they have committed, at the end of the turn in which they learn it. */
#ifndef BELFRY_COMMIT_NOTICES_H
#define BELFRY_COMMIT_NOTICES_H

#include "cluster/link.h"
#include "node/core/module.h"

/* Tells the other nodes, and this one's replicas, that this worker watches something. Call this again and again while
 * it does. */
void commit_notices_want(struct node_worker *worker);

extern struct module commit_notices_module;

#endif
