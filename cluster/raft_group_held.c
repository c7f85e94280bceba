/* Lets a group go on past an entry that its driver holds back. */
#include "cluster/raft_group_held.h"

#include "cluster/raft_group_engine.h"

enum err raft_group_submit_forced(struct raft_group *group, struct bytes payload, int64_t now_ns)
{
    group->now_ns = now_ns;
    return raft_group_propose(group, RAFT_COMMAND, &payload, 1) == 0 ? OK : ERR_NOT_LEADER;
}

bool raft_group_has_committed_term(const struct raft_group *group)
{
    return raft_group_term_at(group, raft_group_appliable_index(group)) == raft_group_term(group);
}

void raft_group_commit_term(struct raft_group *group, int64_t now_ns)
{
    if (group->leader && group->own_index == 0 && !raft_group_is_handing_over(group)) {
        struct bytes payload = bytes_of(mem_zalloc(8), 8);
        group->now_ns = now_ns;
        (void)raft_group_propose(group, RAFT_BARRIER, &payload, 1);
    }
}

bool raft_group_can_jump(const struct raft_group *group, uint64_t index)
{
    return !group->installing && group->handed == group->applied && index > group->handed &&
           index <= raft_group_appliable_index(group);
}

void raft_group_jump(struct raft_group *group, uint64_t index)
{
    CHECK(raft_group_can_jump(group, index));
    group->handed = index;
    group->handed_term = raft_group_term_at(group, index);
    raft_group_applied(group, index);
    raft_group_hand_out(group);
}
