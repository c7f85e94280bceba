/* Computes a replica's progress from what is synced. */
#include "cluster/raft_group_progress.h"

#include "cluster/raft_group_engine.h"

uint64_t raft_group_progress(const struct raft_group *group)
{
    /* No later leader truncates committed entries, and no crash loses synced ones. */
    uint64_t index = group->handed < group->persisted ? group->handed : group->persisted;
    return group->installing || group->hard_number > group->entries.synced ? 0 : raft_group_term(group) + index;
}

uint64_t raft_group_start_progress(const struct raft_group_start *start)
{
    return start->term + start->applied_index + start->entries_len;
}
