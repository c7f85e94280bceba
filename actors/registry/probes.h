/* Probes: functions that a partition's leader runs for a node that does not hold the partition. The leader returns
 * every row that the probe reads, so a chain of dependent reads costs one round trip. hint.h names them.
 *
 * A probe only reads. A leader skips probes that it does not know, so they have no version.
 * The arguments come from another node, which may run another release: check their length. */
#ifndef BELFRY_ACTORS_PROBES_H
#define BELFRY_ACTORS_PROBES_H

#include "actors/hint.h"

/* Errors: those of the probe; ERR_NOT_FOUND for an unknown id. */
enum err probe_run(uint8_t id, const struct probe *probe);

#endif
