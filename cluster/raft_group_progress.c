/* Computes a replica's progress from what is synced. */
#include "cluster/raft_group_progress.h"

#include "cluster/raft_group_engine.h"

uint64_t raft_group_progress(const struct raft_group *group)
{
    /* `handed` counts only entries that are committed and synced, so no later leader truncates them. */
    return group->installing || group->hard_number > group->entries.synced ? 0 : raft_group_term(group) + group->handed;
}

uint64_t raft_group_start_progress(const struct raft_group_start *start)
{
    return start->term + start->applied_index + start->entries_len;
}
