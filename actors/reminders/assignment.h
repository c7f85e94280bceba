/* Who may assign a reminder to whom, and how an assignment ends without its creator (reminders.md, "Assignments"). */
#ifndef BELFRY_ACTORS_REMINDERS_ASSIGNMENT_H
#define BELFRY_ACTORS_REMINDERS_ASSIGNMENT_H

#include "actors/parcels/unassign.h"
#include "actors/reminders/body.h"

static inline bool reminder_is_assigned(const struct reminder *r)
{
    return !id_is_none(r->assignee_id) && !id_eq(r->assignee_id, r->owner);
}

/* ---- procedures and queries ---- */

/* Call it in the step that has read the assignee's partition. It reads what else assignment_admit needs. */
enum err assignment_prepare(struct procedure *p, struct id assignee) MUST_USE;
/* Call it after reminder_schedule; `before` is NULL for a new reminder. Removes an assignee who blocks the author or
 * the creator from the body. Errors: ERR_FORBIDDEN, the privacy setting of a new assignee refuses the author. */
enum err assignment_admit(struct procedure *p, struct id author, const struct reminder *before,
                          struct reminder_body *body) MUST_USE;
/* Whether a PATCH is the assignee's {"assignee": null}, and nothing else. */
bool assignment_is_declined(const struct reminder *r, const struct caller *caller, const struct reminder_body *patch,
                            unsigned known);
/* Returns ERR_FORBIDDEN, and tells an assignee what they can do instead. */
enum err assignment_refuse(struct procedure *p, const struct reminder *r) MUST_USE;
void assignment_remove(struct reminder_body *body);
/* For a task that any user may edit. Errors: ERR_FORBIDDEN, the edit would notify a user who blocks the caller. */
enum err assignment_check_editor(struct procedure *p, const struct reminder *r) MUST_USE;
/* Whether a reminder that has fired may ring for this account now. Errors: ERR_NOT_FOUND, it is the assignee, and the
 * creator is blocked, disabled or deleted. */
enum err assignment_check_ringing(struct query_context *ctx, const struct reminder *r, struct id account) MUST_USE;

/* ---- reducers ---- */

/* Whether the reminder has an assignee for whom it fires. */
enum err assignment_is_active(struct command_context *ctx, const struct reminder *r, bool *out) MUST_USE;
/* As event_add for the assignee. If they block the creator, the creator's assignments to them end instead. */
enum err assignment_notify(struct command_context *ctx, const struct reminder *r, uint8_t type,
                           struct bytes packed) MUST_USE;
/* The same for any recipient other than the owner. */
enum err assignment_notify_user(struct command_context *ctx, const struct reminder *r, struct id account, uint8_t type,
                                struct bytes packed) MUST_USE;
enum err reminder_decline(struct command_context *ctx, const void *in, struct reply *reply);

extern const struct parcel_type assignment_parcels[];

#endif
