/* Probes: functions that a partition's leader runs for a node that does not hold the partition. The leader returns
 * every row that the probe reads, so a chain of dependent reads costs one round trip. hint.h names them.
 *
 * A probe only reads, and its result is ignored. A leader skips probes that it does not know, so they have no version.
 * The arguments come from another node, which may run another release: check their length. */
#ifndef BELFRY_ACTORS_PROBES_H
#define BELFRY_ACTORS_PROBES_H

#include "actors/hint.h"

/* Does nothing for an unknown id. */
void probe_run(uint8_t id, const struct probe *probe);

#endif
