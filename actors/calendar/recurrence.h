/* A parsed recurrence: the rule, and the times and days that EXDATE excludes. */
#ifndef BELFRY_ACTORS_REMINDERS_RECURRENCE_H
#define BELFRY_ACTORS_REMINDERS_RECURRENCE_H

#include "actors/calendar/limits.h"
#include "actors/calendar/rule.h"
#include "actors/calendar/zones.h"

/* The dates of LIMIT_RECURRENCE_BYTES: 8 digits and a separator each. */
enum { RECURRENCE_EXCLUDED_MAX = LIMIT_RECURRENCE_BYTES / 9 + 1 };

struct recurrence {
    struct rule rule;
    struct bytes rule_text;                 /* FREQ=...; borrowed */
    int64_t until;                          /* UTC seconds, inclusive; INT64_MAX: no end */
    int64_t times[RECURRENCE_EXCLUDED_MAX]; /* EXDATE, UTC seconds */
    int64_t days[RECURRENCE_EXCLUDED_MAX];  /* EXDATE;VALUE=DATE, local days since 1970 */
    unsigned times_len, days_len;
};

/* Why not, as static text; NULL: it is good. zones: where those are looked up that the text names. */
const char *recurrence_parse(struct bytes text, const struct zone *zone, struct zones *zones,
                             struct recurrence *out) MUST_USE;

#endif
