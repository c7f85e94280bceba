/* The VTIMEZONE of a zone, from the tz database. */
#ifndef BELFRY_ACTORS_REMINDERS_ICS_ZONE_H
#define BELFRY_ACTORS_REMINDERS_ICS_ZONE_H

#include "actors/calendar/zone.h"
#include "actors/reminders/ics_text.h"

/* Holds from `from` on; where the zone has no rule for the future that iCalendar can say, up to 20 years behind now and
 * to the end of that decade: the text is the same for years. */
void ics_zone(struct ics_text *text, const struct zone *zone, const char *name, int64_t from, int64_t now);

#endif
