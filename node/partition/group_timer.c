/* Ticks a partition's Raft group, and finds its next deadline. */
#include "node/partition/group_timer.h"

#include <sys/param.h>

#include "cluster/raft_group_deadline.h"
#include "node/core/tick_grid.h"
#include "node/partition/backlog.h"
#include "node/partition/holding.h"
#include "node/peers/peers.h"
#include "node/time/clocks.h"

enum { MS = 1000000 };

/* Neither this node nor any other one that it reaches has a link to the leader's node: that has died, or is cut off. */
static bool misses_leader(struct partition *partition)
{
    uint64_t leader = raft_group_leader(partition->group);
    return leader != 0 && leader != partition->node->replica && !peers_reach(partition->home, leader);
}

void group_timer_refresh_inputs(struct partition *partition)
{
    if (partition_is_outside(partition)) {
        raft_group_defer(partition->group, UINT32_MAX); /* it never campaigns */
        return;
    }
    bool defers = clocks_in_doubt(partition->node) ||
                  atomic_load_explicit(&partition->node->leaving, memory_order_relaxed) ||
                  atomic_load_explicit(&partition->node->is_excluded, memory_order_relaxed);
    raft_group_defer(partition->group, defers ? LIMIT_DEFER_MS : 0);
    raft_group_miss(partition->group, misses_leader(partition));
}

/* A replica outside the group only has to forget a silent leader. */
static bool has_timeouts(const struct partition *partition)
{
    return !partition->stopped && (!partition_is_outside(partition) || raft_group_leader(partition->group) != 0);
}

static void tick(struct timer *timer)
{
    struct partition *partition = container_of(timer, struct partition, tick);
    partition->ticked_ns = clock_boot_ns(partition->node->clock);
    backlog_update(partition);
    if (has_timeouts(partition)) {
        group_timer_refresh_inputs(partition);
        raft_group_tick(partition->group, partition->ticked_ns);
    }
    partition_publish(partition);
}

/* Nothing wakes a follower's worker when entries are applied, so it polls once its published contact gets old. */
static int64_t publish_deadline_ms(const struct partition *partition)
{
    if (partition_is_outside(partition)) {
        int64_t silent_ms = partition->holding->heard_ms + HOLDING_SILENT_MS + 1;
        return silent_ms > partition->ticked_ns / MS ? silent_ms : INT64_MAX;
    }
    int64_t contact_ns = atomic_load_explicit(&partition->contact_ns, memory_order_relaxed);
    return partition->mark_ns > contact_ns ? contact_ns / MS + SLOW_TICK_MS : INT64_MAX;
}

void group_timer_update(struct partition *partition)
{
    if (!partition->home->is_ticking) {
        return;
    }
    int64_t ticked_ms = partition->ticked_ns / MS;
    /* Heartbeats publish a follower's numbers, so while they keep coming it needs no tick. */
    int64_t current_ms = MAX(ticked_ms, raft_group_heard_ns(partition->group) / MS + SLOW_TICK_MS / 2);
    int64_t due_ms = tick_grid_after(current_ms, SLOW_TICK_MS);
    int64_t deadlines_ms[] = {publish_deadline_ms(partition), INT64_MAX};
    if (has_timeouts(partition)) {
        deadlines_ms[1] = (raft_group_deadline_ns(partition->group, partition->ticked_ns) - 1) / MS + 1;
    }
    for (size_t i = 0; i < ARRAY_LEN(deadlines_ms); i++) {
        due_ms = MIN(due_ms, deadlines_ms[i] > ticked_ms ? deadlines_ms[i] : tick_grid_after(ticked_ms, FAST_TICK_MS));
    }
    if (partition->tick.slot == 0 || partition->tick.due_ms != due_ms) {
        partition->tick.fire = tick;
        timers_set(&partition->home->worker.timers, &partition->tick, due_ms);
    }
}

void group_timers_poll(struct node_worker *worker)
{
    list_each(link, &worker->partitions)
    {
        tick(&container_of(link, struct partition, link)->tick);
    }
}

void group_timers_stop(struct node_worker *worker)
{
    list_each(link, &worker->partitions)
    {
        timers_clear(&worker->worker.timers, &container_of(link, struct partition, link)->tick);
    }
}
