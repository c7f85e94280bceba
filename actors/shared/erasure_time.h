/* When an alarm runs that only erases. Each run costs a log entry and a sync, so all such alarms wait for the next
 * whole second, and share one. */
#ifndef BELFRY_ACTORS_SHARED_ERASURE_TIME_H
#define BELFRY_ACTORS_SHARED_ERASURE_TIME_H

#include <stdint.h>

enum { ERASURE_INTERVAL_MS = 1000 }; /* stored rows depend on it */

static inline int64_t erasure_time(int64_t expires_ms)
{
    return (expires_ms + ERASURE_INTERVAL_MS - 1) / ERASURE_INTERVAL_MS * ERASURE_INTERVAL_MS;
}

#endif
