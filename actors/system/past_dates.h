/* The dates of past moments that are stored in the cluster's time, such as a dead letter's `died_at`.
 *
 * A date is the cluster's time plus an offset. A restore sets the time back, and the offset then grows by the age of
 * the backup. So the restore keeps the old offset for all earlier moments: a row of TABLE_DATES whose key is the time
 * of the backup (8 bytes, big endian), and whose value is the tick of that time. */
#ifndef BELFRY_ACTORS_SYSTEM_PAST_DATES_H
#define BELFRY_ACTORS_SYSTEM_PAST_DATES_H

#include "actors/kind.h"

/* Moments up to until_ms keep the dates that they have now. `rows` are those of the system partition. */
enum err past_dates_freeze(struct rows *rows, int64_t until_ms) MUST_USE;
/* As procedure_date, for a moment that may lie before a restore. */
int64_t past_date(struct procedure *p, int64_t ms);
/* The cluster's time at the point that was restored last; now if there is none. */
int64_t past_dates_restored_ms(struct procedure *p);

#endif
