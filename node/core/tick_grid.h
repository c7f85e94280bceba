/* Periodic work is due at multiples of its interval on the boot clock, so that all of it shares few wake-ups. */
#ifndef BELFRY_TICK_GRID_H
#define BELFRY_TICK_GRID_H

#include "node/core/node.h"

enum { FAST_TICK_MS = 10, SLOW_TICK_MS = 100, SLOW_TICKS_A_SECOND = 10 };

static inline int64_t tick_grid_after(int64_t ms, int64_t interval_ms)
{
    return (ms / interval_ms + 1) * interval_ms;
}

/* Sets a timer of periodic work, unless it fires earlier anyway, or the worker's ticks have ended. */
static inline void tick_no_later_than(struct node_worker *worker, struct timer *timer, int64_t due_ms)
{
    if (worker->is_ticking && (timer->slot == 0 || due_ms < timer->due_ms)) {
        timers_set(&worker->worker.timers, timer, due_ms);
    }
}

/* True at one slow tick a second, and at another one for the next partition, so that no tick gets long. */
static inline bool tick_is_round_of(const struct node_worker *worker, unsigned partition)
{
    return (worker->slow_ticks + partition) % SLOW_TICKS_A_SECOND == 0;
}

/* Whether a link has come up or broken within the last second. Detours, runs and leaders then change too. */
static inline bool tick_links_are_unsettled(const struct node_worker *worker)
{
    return worker->worker.now_ms - worker->links_changed_ms < 1000;
}

#endif
