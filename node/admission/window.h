/* An adaptive limit of concurrent work. It keeps the queues behind it short (mailboxes, the log, the state writer,
 * other nodes), so that work waits in front of it, where it can be ordered and refused.
 *
 * By Little's law, a limit of throughput x T makes work take T. T is 100 ms, or twice the latency under light load if
 * that is more, so a slow disk or link is not mistaken for a queue. While work takes less than T, the limit grows with
 * each completion, as in TCP's slow start.
 *
 * A worker that lacks CPU time is loaded even at the smallest limit. Its latency must not count as that of light load:
 * the window would grow, and light owners, who go first only in front of it, would wait behind all that it holds.
 * But its work waits for several periods of the CPU quota even without a queue, so its T is 200 ms. With less, the
 * limit would stay at the smallest, where too few writes share each sync. */
#ifndef BELFRY_ADMISSION_WINDOW_H
#define BELFRY_ADMISSION_WINDOW_H

#include "node/base/check.h"

enum { WINDOW_MIN = 64, WINDOW_MAX = 2048 };

struct window {
    uint64_t running, limit; /* in units of cost */
    int64_t unloaded_ms;     /* the latency without a queue */
    bool is_starting;        /* see window_expect_slow */
    /* The present period: its start, and the sums of cost and of cost x latency over its completions. */
    int64_t period_ms;
    uint64_t completed, completed_ms;
};

static inline struct window window_new(void)
{
    return (struct window){.limit = WINDOW_MIN};
}

/* Restarts a window that has been idle for seconds, for work that is known to be slow. In its first period it takes the
 * mean latency for the unloaded one, and each completion raises the limit. It would otherwise need many long periods.
 */
void window_expect_slow(struct window *window, int64_t now_ms);
/* Adapts the limit. The caller maintains `running`. */
void window_completed(struct window *window, unsigned cost, int64_t latency_ms, bool lacks_cpu, int64_t now_ms);

#endif
