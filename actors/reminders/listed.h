/* What a list adds to the changes of its reminders (lists.md). */
#ifndef BELFRY_ACTORS_REMINDERS_LISTED_H
#define BELFRY_ACTORS_REMINDERS_LISTED_H

#include "actors/reminders/body.h"
#include "actors/reminders/list.h"

/* The keys of a reminder in TABLE_LIST_ITEM: one without an account, and one for each user other than the owner whom it
 * names as its author, its assignee or the author of its snooze. */
struct listed_keys {
    struct listed_key {
        struct id account, list, reminder;
    } keys[4];
    size_t len;
};
/* `r` may be NULL. */
struct listed_keys listed_keys_of(const struct reminder *r);

/* ---- procedures and queries ---- */

/* Refuses the body's `list`. */
enum err listed_refuse_unknown(struct reply *reply) MUST_USE;
/* If the caller is a member of its list, the owner pays for the procedure's next command. */
void listed_charge(struct procedure *p, const struct reminder *r);
/* For struct export_part: what the caller has written in the lists of others. */
enum err listed_export(struct query_context *ctx, struct rows *rows, struct bytes rest, struct bytes value,
                       struct bytes *out_packed);

/* ---- reducers ---- */

/* Sets the owner and the author of a new reminder in this list. */
enum err listed_begin(struct command_context *ctx, struct id list, struct reminder *r, struct reply *reply) MUST_USE;
/* Applies the body's `list` to `after`, and checks the rules of lists. `before` is NULL for a new reminder. */
enum err listed_apply(struct command_context *ctx, const struct reminder_body *in, const struct reminder *before,
                      struct reminder *after, struct reply *reply) MUST_USE;
/* Removes a deleted list from `after`, and the users who have lost their access. Every change of a listed reminder does
 * so, and thus sends no event to a former member whom the cleanup has not reached yet. */
enum err listed_detach(struct command_context *ctx, const struct reminder *before, struct reminder *after) MUST_USE;
/* Whether a scheduled cleanup will change the reminder. */
bool listed_awaits_cleanup(struct rows *rows, const struct reminder *r);
/* reminder_update without a response. With two equal records, it makes just that change. */
enum err listed_store(struct command_context *ctx, const struct reminder *before, struct reminder after) MUST_USE;
/* Call it for each change: it updates TABLE_LIST_ITEM and the attributions, and sends `list.changed`.
 * Either record may be NULL. */
enum err listed_update(struct command_context *ctx, const struct reminder *before,
                       const struct reminder *after) MUST_USE;

#endif
