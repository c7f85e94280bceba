/* The status of /readyz on a full disk. A full node still serves reads, sign-ins, acknowledgements and deletions, so a
 * load balancer must not take the last nodes out of rotation (docs/operations/disk-space.md). */
#ifndef BELFRY_DISK_FULL_H
#define BELFRY_DISK_FULL_H

#include "node/core/node.h"

/* Returns whether /readyz is 200 although checks fail: only those of disk and quota do, and either the query has
 * exclude=disk, or the cluster has other nodes and none of them is ready. */
bool disk_full_stays_in_rotation(struct node *node, struct bytes query);

#endif
