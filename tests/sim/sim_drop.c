/* A replica that leaves its group, and comes back. It learns of its eviction from an announcement, replaces its state
 * and log with a tombstone, and later asks for a snapshot. These are the rules of node/partition/holding.c, drop.c and
 * moves.c, without their grace periods: safety must not depend on those. */
#include "tests/sim/sim.h"

enum sim_bug sim_planted;

/* ---- announcements ---- */

static void on_announcement(struct sim *sim, struct sim_event *event)
{
    const struct sim_announcement *announcement = event->data;
    struct sim_drop *drop = &event->replica->drop;
    (void)sim;
    if (announcement->is_member) {
        drop->eviction = (struct raft_group_position){0};
    } else if (announcement->is_settled) {
        drop->eviction = announcement->committed;
    }
}

void drop_announce(struct replica *leader, struct replica *to)
{
    struct sim_announcement announcement = {raft_group_committed(leader->group),
                                            raft_group_has_member(leader->group, to->id),
                                            raft_group_settled_index(leader->group) != 0};
    net_send_event(leader, to, on_announcement, &announcement, sizeof announcement);
}

/* ---- the drop ---- */

static void on_log_restarted(struct sim *sim, struct sim_event *event)
{
    struct replica *replica = event->replica;
    struct raft_group_position at = replica->drop.at;
    if (!raft_group_is_at_rest(replica->group)) {
        sim_fail(sim, "replica %llu writes or applies while it is dropped", (unsigned long long)replica->id);
    }
    bool is_later_term = at.term > replica->disk.term;
    bool keeps_vote = !is_later_term && sim_planted != BUG_DROP_FORGETS_VOTE;
    disk_put_hard_state(replica, is_later_term ? at.term : replica->disk.term, keeps_vote ? replica->disk.vote : 0);
    log_restart(sim, &replica->disk.synced, at.index);
    log_restart(sim, &replica->disk.written, at.index);
    replica->drop.is_under_way = false;
    replica_reopen(replica);
}

static void on_tombstone(struct sim *sim, struct sim_event *event)
{
    struct replica *replica = event->replica;
    replica->installed = replica->applied = replica->durable = replica->drop.at.index;
    replica->drop.is_tombstone = true;
    client_forget(replica);
    sim->stats.drops++;
    sim_at(sim, disk_delay_ns(replica), on_log_restarted, replica, 0, NULL);
}

static bool is_evicted(const struct replica *replica)
{
    struct raft_group_position eviction = replica->drop.eviction;
    return eviction.index != 0 &&
           (sim_planted == BUG_DROP_TRUSTS_OLD_NEWS || !raft_group_is_beyond(replica->group, eviction));
}

bool drop_is_outside(const struct replica *replica)
{
    return replica->drop.is_under_way || replica->drop.is_tombstone ||
           !raft_group_has_member(replica->group, replica->id) ||
           (!raft_group_is_leader(replica->group) && is_evicted(replica));
}

void drop_tick(struct replica *replica)
{
    struct sim *sim = replica->sim;
    struct sim_drop *drop = &replica->drop;
    if (moves_wants(replica->layout, replica->id) || drop->is_under_way || drop->is_tombstone ||
        replica->install.phase != INSTALL_NONE || raft_group_last_index(replica->group) == 0 || !is_evicted(replica) ||
        raft_group_leader(replica->group) != 0 || !raft_group_is_at_rest(replica->group)) {
        return;
    }
    check_drop(replica, drop->eviction.index);
    drop->is_under_way = true;
    drop->at = drop->eviction;
    sim_trace(sim, "%llu drops its replica at %llu^%llu", (unsigned long long)replica->id,
              (unsigned long long)drop->at.index, (unsigned long long)drop->at.term);
    sim_at(sim, disk_delay_ns(replica), on_tombstone, replica, 0, NULL);
}

/* ---- coming back ---- */

static void on_snapshot_request(struct sim *sim, struct sim_event *event)
{
    const struct raft_group_message *request = event->data;
    const struct raft_group *group = event->replica->group;
    (void)sim;
    if (raft_group_is_leader(group) && raft_group_term(group) == request->term &&
        raft_group_has_member(group, request->to) && raft_group_match_index(group, request->to) < request->index) {
        install_send(event->replica, request);
    }
}

bool drop_intercepts(struct replica *replica, const struct raft_group_message *message)
{
    struct sim *sim = replica->sim;
    const struct sim_drop *drop = &replica->drop;
    uint64_t last = raft_group_last_index(replica->group);
    if (!drop->is_under_way && !drop->is_tombstone && (last > 0 || !sim->plan.empty_replicas_ask)) {
        return false;
    }
    if (drop->is_under_way || message->type != RAFT_GROUP_APPEND) {
        return true;
    }
    if (message->term < raft_group_term(replica->group)) {
        return false;
    }
    struct raft_group_message request = {
        .type = RAFT_GROUP_INSTALL, .to = replica->id, .term = message->term, .index = last + 1};
    net_send_event(replica, &sim->replicas[message->from], on_snapshot_request, &request, sizeof request);
    return true;
}
