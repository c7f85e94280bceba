/* Drops the replica of a partition that has moved to other nodes. It begins when the node is evicted (holding.h), the
 * layout gives it no copy, and reads have gone to the leader for a while. From then on the replica gets no Raft
 * messages. The steps, each finished before the next:
 *   1. What an earlier install left in the stage is erased.
 *   2. One transaction replaces the rows with a tombstone (storage/state_drop.h), at the entry that proves the
 * eviction.
 *   3. A checkpoint is taken.
 *   4. The log starts over behind that entry, with the same term and vote. Its old segments wait for the partition no
 *      longer. The group is opened again, at the tombstone.
 *   5. The old rows are erased, in short transactions.
 * After a crash a start finds the whole replica or the tombstone, and repeats step 4 (node/data/recovery.h) and step 5.
 * Only a snapshot brings the partition back (moves.h).
 *
 * All of this runs on the partition's home worker. */
#ifndef BELFRY_PARTITION_DROP_H
#define BELFRY_PARTITION_DROP_H

#include "node/core/module.h"
#include "node/partition/partition.h"

/* The configuration of a group that is opened at a tombstone: this replica is no member. malloc'd. */
struct bytes drop_configuration(uint64_t own_replica);
/* The bytes of the state file that drops have freed since the start. Any thread. */
uint64_t drop_freed_bytes(const struct node *node);
/* Any thread. */
bool drop_is_under_way(const struct node *node);
/* Call this after the last message. */
void drop_close(struct partition *partition);

extern struct module drops_module;

#endif
