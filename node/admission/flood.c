/* A token bucket of refusals, kept as the time at which it is full again. */
#include "node/admission/flood.h"

#include <stdatomic.h>

enum { CORE = 1000 };
/* Of a whole core: about ten times what a refusal and a refused connection cost. */
enum { REFUSAL_US = 250, CONNECTION_US = 800 };
enum { COSTLY_WORK_REFUSAL_US = 100 };
enum { BURST_US = 300000, RECENT_MS = 100, CALM_MS = 2000 };

static atomic_uint worker_millicores = CORE;

void flood_set_worker_millicores(unsigned millicores)
{
    atomic_store_explicit(&worker_millicores, millicores > 0 && millicores < CORE ? millicores : CORE,
                          memory_order_relaxed);
}

bool flood_worker_has_whole_core(void)
{
    return atomic_load_explicit(&worker_millicores, memory_order_relaxed) == CORE;
}

static bool can_afford(struct flood *flood, int64_t cost_us, int64_t now_ms)
{
    int64_t now_us = now_ms * 1000, debt_us = flood->repaid_us > now_us ? flood->repaid_us - now_us : 0;
    if (debt_us > BURST_US) {
        flood->flooded_until_ms = now_ms + CALM_MS;
        return false;
    }
    flood->repaid_us =
        now_us + debt_us + cost_us * CORE / atomic_load_explicit(&worker_millicores, memory_order_relaxed);
    return true;
}

bool flood_may_accept(struct flood *flood, bool is_busy, int64_t now_ms)
{
    return now_ms >= flood->flooded_until_ms || (!is_busy && now_ms - flood->refused_ms > RECENT_MS) ||
           can_afford(flood, CONNECTION_US, now_ms);
}

void flood_count_surplus_connection(struct flood *flood, int64_t now_ms)
{
    if (now_ms >= flood->flooded_until_ms) { /* else flood_may_accept has counted it: a swamped worker is busy */
        (void)can_afford(flood, REFUSAL_US, now_ms);
    }
}

bool flood_count_refusal(struct flood *flood, enum refused_work work, int64_t now_ms)
{
    int64_t cost_us = work == REFUSED_COSTLY_WORK ? COSTLY_WORK_REFUSAL_US : REFUSAL_US;
    flood->refused_ms = now_ms;
    return now_ms < flood->flooded_until_ms || !can_afford(flood, cost_us, now_ms);
}
