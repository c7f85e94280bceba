/* A replica's progress: one number that never falls, not even across a power failure. A replica that starts with less
 * than it once had has lost synced votes or entries (node/peers/runs.h). */
#ifndef BELFRY_CLUSTER_RAFT_GROUP_PROGRESS_H
#define BELFRY_CLUSTER_RAFT_GROUP_PROGRESS_H

#include "cluster/raft_group.h"

/* The term plus the last index that is committed and synced here; 0 while the term is not synced. */
uint64_t raft_group_progress(const struct raft_group *group);
/* The term plus the last index on disk: at least every earlier raft_group_progress of this replica. */
uint64_t raft_group_start_progress(const struct raft_group_start *start);

#endif
