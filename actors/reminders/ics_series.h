/* The recurrence of an event in an iCalendar object: its RRULE, and an EXDATE for each time at which the reminder does
 * not ring. */
#ifndef BELFRY_ACTORS_REMINDERS_ICS_SERIES_H
#define BELFRY_ACTORS_REMINDERS_ICS_SERIES_H

#include "actors/calendar/recurrence.h"
#include "actors/reminders/ics_text.h"

/* By which clock an event's times are written. */
struct ics_clock {
    const struct zone *zone;
    const char *name; /* of the zone; empty: UTC */
    bool days;        /* dates alone, which have no zone: zone is UTC, and each day 00:00 of it */
};

/* A line with a local time of the clock. */
void ics_clock_line(struct ics_text *text, const char *property, const struct ics_clock *clock, int64_t local);
/* start: of the series, UTC seconds. */
void ics_series(struct ics_text *text, const struct recurrence *r, const struct ics_clock *clock, int64_t start);
/* Excludes what is due after one moment and until another, the latter included, but for one time; UTC seconds. */
struct ics_silence {
    int64_t from, until, but;
};
void ics_series_silence(struct ics_text *text, const struct recurrence *r, const struct ics_clock *clock, int64_t start,
                        const struct ics_silence *silence);
/* The local time by which the rule names an occurrence: the one that rings is another, where a change of the clock
 * skips it. */
int64_t ics_series_time(const struct recurrence *r, const struct ics_clock *clock, int64_t start, int64_t utc);

#endif
