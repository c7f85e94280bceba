/* Derives a group's next deadline from its role. */
#include "cluster/raft_group_deadline.h"

#include <sys/param.h>

#include "cluster/raft_group_engine.h"

enum { MS = 1000000 };

/* The engine's own timeouts are not on the heartbeats' grid. They matter for a transfer and for a lost quorum. */
static int64_t leader_deadline_ns(const struct raft_group *group, int64_t ticked_ns)
{
    if (group->raft.configuration.n == 1 && raft_group_is_sole_voter(group)) {
        return INT64_MAX;
    }
    int64_t interval_ns = raft_group_heartbeat_interval_ns(group);
    if (raft_group_is_handing_over(group) || raft_group_confirmed_ns(group) < ticked_ns - 2 * interval_ns) {
        interval_ns /= 2;
    }
    return (ticked_ns / interval_ns + 1) * interval_ns;
}

int64_t raft_group_deadline_ns(const struct raft_group *group, int64_t ticked_ns)
{
    const struct raft *raft = &group->raft;
    if (group->leader) {
        return leader_deadline_ns(group, ticked_ns);
    }
    if (raft->state != RAFT_FOLLOWER || raft->follower_state.current_leader.id == 0 || group->asked.type != 0) {
        return 0;
    }
    /* A follower does nothing by itself while its leader may hold a lease. */
    return MIN(group->heard_ns, (int64_t)raft->election_timer_start * MS) +
           (int64_t)raft_group_word_ms(group->options.election_ms) * MS;
}
