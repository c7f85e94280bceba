/* How long a planned restart may take. Whoever waits for one adds this to a fixed time, since a start may read the
 * whole state file. The rates are about a third of those on a cloud volume (docs/operations/sizing.md). */
#ifndef BELFRY_BASE_RESTART_TIME_H
#define BELFRY_BASE_RESTART_TIME_H

#include <stdint.h>

enum restart_kind { RESTART_PLAIN, RESTART_COMPACTING };

static inline uint64_t restart_seconds_max(enum restart_kind kind, uint64_t state_bytes)
{
    enum { CHECK_BYTES_PER_S = 32 << 20, COMPACTION_BYTES_PER_S = 5 << 20 };
    return state_bytes / (kind == RESTART_COMPACTING ? COMPACTION_BYTES_PER_S : CHECK_BYTES_PER_S);
}

#endif
