/* The bounds of time zones and recurrences. */
#ifndef BELFRY_ACTORS_CALENDAR_LIMITS_H
#define BELFRY_ACTORS_CALENDAR_LIMITS_H

#define LIMIT_ZONE_BYTES 64         /* the name of a time zone */
#define LIMIT_RECURRENCE_BYTES 2048 /* RRULE and EXDATE as they are stored, with EXDATE lines merged */

#endif
