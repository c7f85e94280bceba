/* Truncated exponential backoff. Reducers store its results, so they must never change. Callers add their own jitter.
 */
#ifndef BELFRY_BASE_BACKOFF_H
#define BELFRY_BASE_BACKOFF_H

#include <stdint.h>

/* Returns first_ms * 2^doublings, but at most max_ms. A negative number of doublings counts as none. */
static inline int64_t backoff_delay_ms(int64_t first_ms, int64_t doublings, int64_t max_ms)
{
    int64_t ms = first_ms;
    for (; doublings > 0 && ms > 0 && ms < max_ms; doublings--) {
        ms = ms > max_ms / 2 ? max_ms : 2 * ms;
    }
    return ms < max_ms ? ms : max_ms;
}

#endif
