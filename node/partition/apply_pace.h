/* Under load, a follower applies a data partition's committed entries only every 20 ms. Larger batches find their pages
 * in the CPU's caches, and wake the state writer less often. No write waits for a follower's state.
 *
 * Entries are applied at once for a second after a read has waited for the partition, while this node watches anything,
 * during a backup's pause, and without a leader. */
#ifndef BELFRY_PARTITION_APPLY_PACE_H
#define BELFRY_PARTITION_APPLY_PACE_H

#include "node/partition/partition.h"

/* Whether partition->building goes to the state writer now. On the home worker, at the end of each turn in which there
 * is one. Meanwhile the partition stays active, so there is a turn every 10 ms. */
bool apply_pace_release(struct partition *partition);
/* A read or a watch on this worker waits for the partition's entries. */
void apply_pace_hurry(struct partition *partition, const struct node_worker *worker);

#endif
