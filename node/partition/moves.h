/* A move brings a data partition to a new member of its group, by an install (install.h).
 *
 * A replica that was dropped (drop.h) cannot follow the log, and in a cluster of more than five nodes an empty one does
 * not replay it. Such a replica answers the leader's entries with PEER_SNAPSHOT_ASK. The leader's node sends the rows
 * of all its moves at --move-rate-mib together. */
#ifndef BELFRY_PARTITION_MOVES_H
#define BELFRY_PARTITION_MOVES_H

#include "node/core/module.h"
#include "node/partition/partition.h"

/* Returns true if the replica waits for a snapshot, and must not get this Raft message. On the home worker. */
bool moves_intercept(struct partition *partition, const struct raft_group_message *message);

extern struct module moves_module;

#endif
