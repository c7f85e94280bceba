/* The ways past an entry that the driver holds back (raft_group_ops.holds). */
#ifndef BELFRY_RAFT_GROUP_HELD_H
#define BELFRY_RAFT_GROUP_HELD_H

#include "cluster/raft_group.h"

/* As raft_group_submit for one command, even if the group has no room. Errors: ERR_NOT_LEADER. */
enum err raft_group_submit_forced(struct raft_group *group, struct bytes payload, int64_t now_ns) MUST_USE;
/* Whether an entry of the current term is committed here. Then no entry of an earlier term that this log lacks can ever
 * be committed. */
bool raft_group_has_committed_term(const struct raft_group *group);
/* A leader that has no entry of its term yet appends an empty one. */
void raft_group_commit_term(struct raft_group *group, int64_t now_ns);
/* Whether raft_group_jump may be called: the entry is appliable and not handed out, and none is being applied. */
bool raft_group_can_jump(const struct raft_group *group, uint64_t index);
/* The state has become that of another replica as of this entry. Unlike an install, this leaves the log alone. */
void raft_group_jump(struct raft_group *group, uint64_t index);

#endif
