/* The times of a reminder: when it is due, when it rings, and what `done` means for a series. Only this file decides
 * that; reminders.md, "What people can rely on", says it in words.
 *
 * The results depend on the input and on the machine's time zone data alone. Procedures call these functions and put
 * the results into commands. The functions at the end need no time zone data, so reducers may call them too. */
#ifndef BELFRY_ACTORS_REMINDERS_SCHEDULE_H
#define BELFRY_ACTORS_REMINDERS_SCHEDULE_H

#include "actors/reminders/body.h"

/* What the reminder is after a client has sent this; before has no fields set for a new one. Of `out` the members that
 * schedule_copy copies count. whole: what was not sent is gone (PUT). Errors: ERR_INVALID_FIELDS. */
enum err schedule_change(const struct reminder *before, const struct reminder_body *sent, bool whole, int64_t wall_ms,
                         struct reminder *out, struct reply *reply) MUST_USE;

/* Fills in what rings at item->at, and what comes after it. Adds the days that its rule examined to *days.
 * False: this machine cannot tell. */
bool schedule_ring(const struct reminder *r, int64_t wall_ms, unsigned *days, struct due_item *item) MUST_USE;
/* Of a series' occurrences that would ring at once, leaves only the last. */
void schedule_skip_missed(struct reminder *r, int64_t wall_ms);
/* The last of a series' own times that do not ring any more, apart from the open occurrence: what was finished early,
 * and what that one was moved or put off behind. */
int64_t schedule_silent_until(const struct reminder *r) MUST_USE;
/* A snoozed reminder fires at its own time again. If that has passed, it is overdue. */
void schedule_cancel_snooze(struct reminder *r, int64_t wall_ms);

/* ---- for reducers too ---- */

/* Whether what was sent says that it is done. */
bool schedule_says_done(const struct reminder_body *sent) MUST_USE;
/* Status, due time, rule, zone, and the hidden times with them. */
void schedule_copy(struct reminder *to, const struct reminder *from);
/* It has rung as the item says. */
void schedule_rang(struct reminder *r, const struct due_item *item);
/* The status alone was sent, of what does not recur: that needs no zone, and whoever was faster is no matter. Errors:
 * ERR_CONFLICT, when it does recur; ERR_INVALID_FIELDS. */
enum err schedule_status(struct reminder *r, const struct reminder_body *sent, int64_t wall_ms,
                         struct reply *reply) MUST_USE;
void schedule_snooze(struct reminder *r, int64_t until_ms);
/* A snoozed reminder fires at its own time again. If that has passed, it fires now, once. */
void schedule_end_snooze(struct reminder *r, int64_t wall_ms);
/* Whether an earlier occurrence of the same series is open again. */
bool schedule_went_back(const struct reminder *before, const struct reminder *after) MUST_USE;
/* What due_before and due_after compare: of a day its end. From due_after on, before due_before. */
int64_t schedule_due(const struct reminder *r);

#endif
