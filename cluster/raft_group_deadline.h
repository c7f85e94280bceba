/* Tells a driver how long it may leave a group without a tick. */
#ifndef BELFRY_CLUSTER_RAFT_GROUP_DEADLINE_H
#define BELFRY_CLUSTER_RAFT_GROUP_DEADLINE_H

#include "cluster/raft_group.h"

/* The time before which raft_group_tick has nothing to do, if the last one was at ticked_ns. Any event may change it.
 * It is in the past while the group must be polled, as during an election. INT64_MAX: a leader without followers. */
int64_t raft_group_deadline_ns(const struct raft_group *group, int64_t ticked_ns);

#endif
