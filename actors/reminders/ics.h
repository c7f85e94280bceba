/* Reminders as an iCalendar object (RFC 5545). The same reminders give the same bytes. */
#ifndef BELFRY_ACTORS_REMINDERS_ICS_H
#define BELFRY_ACTORS_REMINDERS_ICS_H

#include "actors/reminders/record.h"

struct ics; /* opaque */

struct ics *ics_new(int64_t wall_ms);
/* A VEVENT with an alarm; what has no due time is left out, and what comes when the object is full
 * (node/base/limits.h). */
void ics_add(struct ics *ics, const struct reminder *r);
bool ics_is_full(const struct ics *ics);
/* Borrows the calendar's name. An empty one stands for "Reminders". */
void ics_set_name(struct ics *ics, struct bytes name);
/* Makes the calendar's description say that reminders are missing. */
void ics_mark_incomplete(struct ics *ics);
/* Appends the text and frees it. */
void ics_write_free(struct ics *ics, struct buf *out);

#endif
