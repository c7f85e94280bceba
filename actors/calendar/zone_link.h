/* Finds the zone behind an old name such as Asia/Calcutta. Debian 13 and Ubuntu 24.04 have the files of such names in
 * the optional package tzdata-legacy, but list them all in tzdata.zi. */
#ifndef BELFRY_ACTORS_REMINDERS_ZONE_LINK_H
#define BELFRY_ACTORS_REMINDERS_ZONE_LINK_H

#include "actors/calendar/limits.h"
#include "node/base/bytes.h"

#define ZONE_DIRECTORY "/usr/share/zoneinfo/"

/* Returns false if `name` is no link. `name` may point into `out`. */
bool zone_link_target(struct bytes name, char out[LIMIT_ZONE_BYTES + 1]) MUST_USE;
/* Finds how the database spells a zone or link, ignoring the case. Returns false if it has none of that name. */
bool zone_spelling(struct bytes name, char out[LIMIT_ZONE_BYTES + 1]) MUST_USE;

#endif
