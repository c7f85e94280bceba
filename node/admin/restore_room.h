/* Warns before a sharded cluster outgrows a restore without a plan. That puts all partitions on one node, and no node
 * of such a cluster shows whether they still fit. Any thread. */
#ifndef BELFRY_ADMIN_RESTORE_ROOM_H
#define BELFRY_ADMIN_RESTORE_ROOM_H

#include "cluster/layout_types.h"
#include "node/core/node.h"

struct restore_room {
    struct layout_size data; /* one copy of each partition */
    uint64_t disk_bytes;     /* what the largest node could store if it were empty; 0: unknown, or not sharded */
    uint64_t state_bytes;    /* what one state file can hold */
};

struct restore_room restore_room_measure(struct node *node);
/* Appends a warning from 80 % of either limit on. */
void restore_room_warn(struct restore_room room, struct buf *out);
void restore_room_metrics(struct node *node, struct buf *out);

#endif
