/* Probes: functions that a partition's leader runs for a node that does not hold the partition. The leader returns
 * every row that the probe reads, so a chain of dependent reads costs one round trip (rows_hint in node/base/rows.h).
 *
 * A probe only reads, and its result is ignored. A leader skips probes that it does not know, so they have no version.
 * The arguments come from another node, which may run another release: check their length. */
#ifndef BELFRY_ACTORS_PROBES_H
#define BELFRY_ACTORS_PROBES_H

#include "actors/context.h"

/* Numbers are never reused. */
enum probe_id { PROBE_NONE };

struct probe {
    struct rows *rows;
    struct arena *arena;
    unsigned partition, partitions;
    int64_t now_ms;
    struct bytes args;
};

/* Does nothing for an unknown id. */
void probe_run(uint8_t id, const struct probe *probe);

#endif
