/* Converts a local time, for callers that keep no zone open. */
#ifndef BELFRY_ACTORS_SHARED_LOCAL_TIME_H
#define BELFRY_ACTORS_SHARED_LOCAL_TIME_H

#include "node/base/bytes.h"

/* Turns *ms, a wall clock's time read as UTC, into real UTC. Returns false if there is no such zone. It reads the tz
 * database, so it is not for reducers. */
bool local_time_to_utc(struct bytes zone_name, int64_t *ms) MUST_USE;

#endif
