/* Removes a deleted account's name from the reminders of other owners.
 *
 * created_by and completed_by are copies of usernames, and outlast memberships, assignments and lists. So each has an
 * id beside it, unless it names the owner, whose reminders are deleted with the account.
 *
 * Invariant: TABLE_REMINDER_ATTRIBUTION has the key `account | reminder` for exactly these ids, including that of the
 * earlier completion which an undo would restore. */
#ifndef BELFRY_ACTORS_REMINDERS_ATTRIBUTION_H
#define BELFRY_ACTORS_REMINDERS_ATTRIBUTION_H

#include "actors/reminders/record.h"

struct attributions {
    struct id accounts[3]; /* distinct */
    size_t len;
};
/* `r` may be NULL. */
struct attributions attributions_of(const struct reminder *r);

/* Updates the index. Either record may be NULL. */
enum err attribution_update(struct rows *rows, const struct reminder *before, const struct reminder *after) MUST_USE;
/* Changes reminders until *erased reaches the limit. What the account has created passes to the owner. */
enum err attribution_forget(struct command_context *ctx, struct id account, unsigned limit, unsigned *erased) MUST_USE;

#endif
