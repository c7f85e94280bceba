#include "node/ticks.h"

#include "node/admin/first_admin.h"
#include "node/admin/readiness.h"
#include "node/core/module.h"
#include "node/core/tick_grid.h"
#include "node/membership/group_leader.h"
#include "node/membership/members.h"
#include "node/membership/peer_addresses.h"
#include "node/membership/precedence.h"
#include "node/membership/statuses.h"
#include "node/net/handover.h"
#include "node/partition/group_timer.h"
#include "node/peers/peers.h"
#include "node/peers/run_reports.h"
#include "node/time/clocks.h"

enum { PASSIVATE_MOST = 20000 };
enum { STILL_MS = LIMIT_CONTACT_MS / 2 /* without a tick for this long, the node stood still */ };

static void tick(struct timer *timer)
{
    struct node_worker *worker = container_of(timer, struct node_worker, tick);
    if (worker->worker.now_ms - worker->ticked_ms >= STILL_MS) {
        clocks_note_went_on(worker->node, worker->worker.now_ms);
    }
    worker->ticked_ms = worker->worker.now_ms;
    worker->wants_fast_tick = false;
    peers_tick(worker);
    run_reports_tick(worker);
    if (tick_links_are_unsettled(worker)) {
        group_timers_poll(worker);
    }
    modules_fast_tick(worker);
}

static bool needs_fast_tick(struct node_worker *worker)
{
    return worker->wants_fast_tick || !list_empty(&worker->active) || !list_empty(&worker->resumed) ||
           !list_empty(&worker->woken) || atomic_load_explicit(&worker->reads_wait, memory_order_relaxed) ||
           tick_links_are_unsettled(worker) || server_needs_turns(&worker->server) || modules_need_fast_tick(worker);
}

void ticks_turn_end(struct node_worker *worker)
{
    if (!worker->is_ticking) {
        return;
    }
    if (worker->link_changes != peer_net_changes()) {
        worker->link_changes = peer_net_changes();
        worker->links_changed_ms = worker->worker.now_ms;
    }
    if (needs_fast_tick(worker)) {
        tick_no_later_than(worker, &worker->tick, tick_grid_after(worker->worker.now_ms, FAST_TICK_MS));
    } else {
        timers_clear(&worker->worker.timers, &worker->tick);
    }
}

/* Requests that came during the start have waited already; a moment more spares them the errors of a node that is not
 * ready yet. */
static void resume_early_requests(struct node_worker *worker, bool ready)
{
    enum { PARKED_TICKS_MAX = 2 * SLOW_TICKS_A_SECOND };
    if (worker->slow_ticks == PARKED_TICKS_MAX || (ready && worker->slow_ticks < PARKED_TICKS_MAX)) {
        server_resume_parked(&worker->server);
    }
}

/* One worker does this work for the whole node. */
static void tend_node(struct node_worker *worker)
{
    struct readiness readiness;
    readiness_now(worker->node, &readiness);
    atomic_store(&worker->node->ready, readiness.failing == 0);
    resume_early_requests(worker, readiness.failing == 0);
    bool late, looked = peers_have_looked(worker->node, &late);
    precedence_tend(worker->node, looked, late);
    if (worker->node->durable != NULL) {
        statuses_tend(worker);
    }
    if ((worker->slow_ticks + 1) % SLOW_TICKS_A_SECOND == 0) {
        peer_addresses_tend(worker);
        first_admin_tend(worker);
    }
}

static void set_slow_tick(struct node_worker *worker)
{
    timers_set(&worker->worker.timers, &worker->slow_tick,
               tick_grid_after(clock_boot_ms(worker->node->clock), SLOW_TICK_MS));
}

static void slow_tick(struct timer *timer)
{
    struct node_worker *worker = container_of(timer, struct node_worker, slow_tick);
    if (worker->is_ticking && worker->ticked_ms != worker->worker.now_ms) {
        timers_clear(&worker->worker.timers, &worker->tick);
        tick(&worker->tick);
    }
    (void)actors_passivate(&worker->actors, worker->worker.now_ms - worker->actor_idle_ms, PASSIVATE_MOST);
    modules_tick(worker);
    if (worker->node->durable != NULL) {
        members_tend(worker);
        group_leader_tend(worker);
        run_reports_tend(worker);
    }
    if (worker->worker.index == 0) {
        tend_node(worker);
    }
    worker->slow_ticks++;
    set_slow_tick(worker);
}

void ticks_start(struct node_worker *worker)
{
    worker->tick.fire = tick;
    worker->slow_tick.fire = slow_tick;
    worker->ticked_ms = clock_boot_ms(worker->node->clock);
    clocks_note_went_on(worker->node, worker->ticked_ms); /* it hears of leaders in a moment */
    if (worker->node->durable != NULL) {                  /* else the node is damaged, and has no groups */
        worker->is_ticking = true;
        worker->links_changed_ms = worker->ticked_ms;
        worker_timer(&worker->worker, &worker->tick, 0);
    }
    set_slow_tick(worker);
}

void ticks_stop(struct node_worker *worker)
{
    worker->is_ticking = false;
    group_timers_stop(worker);
    timers_clear(&worker->worker.timers, &worker->tick);
    timers_clear(&worker->worker.timers, &worker->slow_tick);
    MODULES_CALL(ticks_ended, worker)
}
