/* Which reminders ring for whom. A reminder rings for its creator and its assignee from the moment it fires until it is
 * done, snoozed, moved or deleted; each of them can also dismiss it for themselves. */
#ifndef BELFRY_ACTORS_REMINDERS_RINGING_H
#define BELFRY_ACTORS_REMINDERS_RINGING_H

#include "actors/reminders/record.h"

/* The reminder has fired: it rings, and is pushed to their devices. */
enum err ringing_start(struct command_context *ctx, const struct reminder *r, bool with_assignee) MUST_USE;
/* Ends the ringing that this change has settled. `after` is NULL if the reminder is deleted. */
enum err ringing_update(struct rows *rows, const struct reminder *before, const struct reminder *after) MUST_USE;
/* Errors: ERR_NOT_FOUND, it does not ring for this account. */
enum err ringing_find(struct rows *rows, struct id account, struct id reminder) MUST_USE;
/* Ends the ringing for this account, if any, and notifies its clients. */
enum err ringing_dismiss(struct command_context *ctx, const struct reminder *r, struct id account) MUST_USE;

/* See struct kind. */
enum err ringing_check(struct rows *rows) MUST_USE;
enum err ringing_repair(struct rows *rows) MUST_USE;

#endif
