/* Moves: the layout names new holders again and again, each leader follows its own, lagging copy of it with
 * placement_move, and announces the members of its group. sim_drop.c has the side of the replicas that leave. */
#include "cluster/placement.h"
#include "tests/sim/sim.h"

enum { NEARLY = 64 }; /* as in node/membership/group_leader.c */

bool moves_wants(unsigned layout, uint64_t id)
{
    return (layout >> id & 1) != 0;
}

static void replace_holder(struct sim *sim)
{
    uint64_t leaves, joins;
    do {
        leaves = 1 + sim_below(sim, SIM_IDS);
        joins = 1 + sim_below(sim, SIM_IDS);
    } while (!moves_wants(sim->layout, leaves) || moves_wants(sim->layout, joins));
    sim->layout ^= 1U << leaves | 1U << joins;
}

static void on_layout(struct sim *sim, struct sim_event *event)
{
    (void)event;
    if (sim->calm) {
        return;
    }
    for (uint64_t left = 1 + sim_below(sim, sim->plan.founders); left > 0; left--) {
        replace_holder(sim);
    }
    sim_trace(sim, "the layout is %x", sim->layout);
    sim_at(sim, sim_wait_ns(sim, sim->plan.move_ms_mean), on_layout, NULL, 0, NULL);
}

void moves_begin(struct sim *sim)
{
    sim->layout = (2U << sim->plan.founders) - 2;
    for (uint64_t id = 1; id <= SIM_IDS; id++) {
        sim->replicas[id].layout = sim->layout;
        if (sim->replicas[id].state == REPLICA_ABSENT) {
            replica_start(&sim->replicas[id]);
        }
    }
    sim_at(sim, sim_wait_ns(sim, sim->plan.move_ms_mean), on_layout, NULL, 0, NULL);
}

/* ---- on the leader ---- */

/* A leader does not notice a pause, or a cut in one direction. */
static bool is_reached(void *ctx, uint64_t id)
{
    const struct replica *leader = ctx;
    const struct sim *sim = leader->sim;
    return sim->replicas[id].state == REPLICA_UP && !(sim->cut[leader->id][id] && sim->cut[id][leader->id]);
}

static bool is_ready(void *ctx, uint64_t id)
{
    const struct replica *leader = ctx;
    return is_reached(ctx, id) &&
           raft_group_match_index(leader->group, id) + NEARLY >= raft_group_last_index(leader->group);
}

static bool can_lead(void *ctx, uint64_t id)
{
    const struct replica *leader = ctx;
    return is_ready(ctx, id) && moves_wants(leader->layout, id);
}

static void hand_over(struct replica *leader, const struct raft_group_members *members)
{
    uint64_t to = placement_transferee(&(struct placement_leaders){members, NULL, 0, leader->id, can_lead, leader});
    if (to != 0) {
        enum err err = raft_group_transfer(leader->group, to, replica_clock_ns(leader));
        sim_trace(leader->sim, "%llu leaves, and hands over to %llu: %d", (unsigned long long)leader->id,
                  (unsigned long long)to, err);
    }
}

static void follow_layout(struct replica *leader)
{
    struct sim *sim = leader->sim;
    struct raft_group_members current, wanted = {0}, next;
    raft_group_members(leader->group, &current);
    for (uint64_t id = 1; id <= SIM_IDS; id++) {
        if (moves_wants(leader->layout, id)) {
            wanted.list[wanted.len++] = sim_member(id, RAFT_GROUP_VOTER);
        }
    }
    struct placement placement = {.current = &current,
                                  .wanted = &wanted,
                                  .self = leader->id,
                                  .follows_roles = true,
                                  .is_ready = is_ready,
                                  .holds_all = is_reached,
                                  .may_add = is_reached,
                                  .ctx = leader};
    enum placement_step step = placement_move(&placement, &next);
    if (step == PLACEMENT_HAND_OVER) {
        hand_over(leader, &current);
    } else if (step == PLACEMENT_CHANGE) {
        enum err err = raft_group_change(leader->group, &next, replica_clock_ns(leader));
        sim_trace(sim, "%llu changes %u to %u members: %d", (unsigned long long)leader->id, current.len, next.len, err);
        if (err == ERR_BAD_REQUEST) {
            sim_fail(sim, "the group refuses a step of placement_move");
        }
        sim->stats.changes += err == OK;
    }
}

void moves_tick(struct replica *replica)
{
    struct sim *sim = replica->sim;
    if (sim_chance(sim, 100)) {
        replica->layout = sim->layout;
    }
    if (!raft_group_is_leader(replica->group)) {
        drop_tick(replica);
        return;
    }
    drop_announce(replica, &sim->replicas[1 + sim_below(sim, SIM_IDS)]);
    if (sim_chance(sim, 300) && !raft_group_is_changing(replica->group) &&
        !raft_group_is_handing_over(replica->group)) {
        follow_layout(replica);
    }
}

bool moves_are_over(const struct replica *leader)
{
    const struct sim *sim = leader->sim;
    for (uint64_t id = 1; id <= SIM_IDS; id++) {
        const struct replica *replica = &sim->replicas[id];
        bool is_empty = replica->drop.is_tombstone || replica->disk.written.len == 0;
        if (moves_wants(sim->layout, id) ? !raft_group_has_voter(leader->group, id)
                                         : raft_group_has_member(leader->group, id) || !is_empty) {
            return false;
        }
    }
    return true;
}
