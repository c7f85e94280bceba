/* A set of open time zones, for a caller that meets the same zones again and again: each is opened once. Not
 * thread-safe. */
#ifndef BELFRY_ACTORS_REMINDERS_ZONES_H
#define BELFRY_ACTORS_REMINDERS_ZONES_H

#include "actors/calendar/zone.h"
#include "node/base/map.h"

struct zones {
    struct map map;
};

void zones_init(struct zones *zones);
/* Frees the zones as well. */
void zones_close(struct zones *zones);
/* NULL: there is no such zone. Empty: UTC. */
const struct zone *zones_get(struct zones *zones, struct bytes name) MUST_USE;

#endif
