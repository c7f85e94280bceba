/* Derives the concurrency limit from the throughput and latency of each period. */
#include "node/admission/window.h"

enum { LATENCY_MS = 100, THROTTLED_LATENCY_MS = 200, IDLE_MS = 3000 };

static int64_t latency_goal_ms(const struct window *window, bool lacks_cpu)
{
    int64_t least_ms = lacks_cpu ? THROTTLED_LATENCY_MS : LATENCY_MS;
    return 2 * window->unloaded_ms > least_ms ? 2 * window->unloaded_ms : least_ms;
}

static void set_limit(struct window *window, uint64_t limit)
{
    window->limit = limit < WINDOW_MIN ? WINDOW_MIN : limit;
    if (window->limit > WINDOW_MAX) {
        window->limit = WINDOW_MAX;
    }
}

/* The unloaded latency rises only at the smallest concurrency. Otherwise a queue would raise its own limit. */
static void end_period(struct window *window, uint64_t elapsed_ms, bool lacks_cpu)
{
    int64_t mean_ms = (int64_t)(window->completed_ms / window->completed);
    uint64_t concurrency = window->completed_ms / elapsed_ms;
    bool is_unloaded = !lacks_cpu && concurrency <= WINDOW_MIN * 5 / 4 && window->limit <= WINDOW_MIN * 5 / 4;
    if (is_unloaded || mean_ms < window->unloaded_ms) {
        window->unloaded_ms = mean_ms;
    }
    set_limit(window, window->completed * (uint64_t)latency_goal_ms(window, lacks_cpu) / elapsed_ms);
}

void window_expect_slow(struct window *window, int64_t now_ms)
{
    if (window->running == 0 && now_ms - window->period_ms >= IDLE_MS) {
        *window = (struct window){.limit = 2 * (uint64_t)WINDOW_MIN, .is_starting = true};
    }
}

void window_completed(struct window *window, unsigned cost, int64_t latency_ms, bool lacks_cpu, int64_t now_ms)
{
    if (now_ms - window->period_ms >= latency_goal_ms(window, lacks_cpu)) {
        if (window->completed > 0) {
            end_period(window, (uint64_t)(now_ms - window->period_ms), lacks_cpu);
            window->is_starting = false;
        }
        window->period_ms = now_ms;
        window->completed = window->completed_ms = 0;
    }
    window->completed += cost;
    window->completed_ms += cost * (uint64_t)(latency_ms > 0 ? latency_ms : 0);
    if (UNLIKELY(window->is_starting) && !lacks_cpu) {
        window->unloaded_ms = (int64_t)(window->completed_ms / window->completed);
        set_limit(window, window->limit + cost);
    } else if (window->completed > window->limit && latency_ms < latency_goal_ms(window, lacks_cpu)) {
        set_limit(window, window->completed);
    }
}
