/* Recurrence (RFC 5545): evaluates the RRULE of a reminder, given as `FREQ=...` or as lines `RRULE:...` and
 * `EXDATE...:...`, by the wall clock of an IANA time zone. The result depends on the input and on the machine's time
 * zone data alone. Because machines may have different time zone data, this code runs where a command is made, never
 * in a reducer. Safe on any thread.
 *
 * A change to daylight-saving time skips some local times. Such a time gets the offset from before the change (RFC
 * 5545 section 3.3.5): 02:30 rings at 03:30. If a local time occurs twice, the first one counts. An hourly rule goes
 * by the wall clock, too: it leaves out the hour that comes a second time in autumn.
 *
 * EXDATE takes local times in the zone (or in the one that ;TZID= names), UTC times with Z, and with ;VALUE=DATE whole
 * local days. UNTIL is inclusive; a local time or a date (its whole day) is in the zone. Occurrences keep the
 * milliseconds of the first one; EXDATE and UNTIL compare whole seconds. */
#ifndef BELFRY_ACTORS_REMINDERS_RECUR_H
#define BELFRY_ACTORS_REMINDERS_RECUR_H

#include "node/base/bytes.h"

/* Why the text cannot be a recurrence, as static text; NULL: it can. Frequencies below an hour, and rules that cost
 * too much to evaluate, are refused. */
const char *recur_refusal(struct bytes recurrence);
/* Of good ones: whether it names hours, minutes or seconds, and whether two have the same rule, whatever EXDATE says.
 */
bool recur_has_hours(struct bytes recurrence);
bool recur_same_rule(struct bytes a, struct bytes b);
bool zone_is_known(struct bytes zone);

/* The first occurrence after after_ms of the series that begins at start_ms, in a zone (empty: UTC). RECUR_OVER: there
 * is none; RECUR_UNKNOWN: this machine does not know the zone, or the rule. start_ms itself is the first occurrence,
 * whether the rule names it or not (it counts for COUNT, UNTIL does not end it), unless it is excluded. Bounded in time
 * whatever the rule is (series.h): what comes only after some 200 years, or not before the year 9999, does not come. */
enum recur { RECUR_OVER, RECUR_FOUND, RECUR_UNKNOWN };
enum recur recur_next(struct bytes recurrence, struct bytes zone, int64_t start_ms, int64_t after_ms, int64_t *out_ms);
/* The same, and adds its work to *days: the number of days that it has examined. */
enum recur recur_next_counted(struct bytes recurrence, struct bytes zone, int64_t start_ms, int64_t after_ms,
                              unsigned *days, int64_t *out_ms);

#endif
