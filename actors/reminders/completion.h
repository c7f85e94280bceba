/* When and by whom a reminder was completed. Only a done reminder or a series has these fields. An open series has
 * those of the last occurrence that was done. */
#ifndef BELFRY_ACTORS_REMINDERS_COMPLETION_H
#define BELFRY_ACTORS_REMINDERS_COMPLETION_H

#include "actors/reminders/body.h"

/* Adds the caller's name to a `done` whose reducer cannot know it. */
enum err completion_add_name(struct procedure *p, const struct reminder *before, struct reminder_body *body) MUST_USE;
/* Records that the caller has completed it. */
enum err completion_set(struct command_context *ctx, const struct reminder_body *in, struct reminder *r) MUST_USE;
/* Call it for each PUT and PATCH, after undo_record and all checks: it may queue a notification. */
enum err completion_update(struct command_context *ctx, const struct reminder_body *in, const struct reminder *before,
                           struct reminder *after) MUST_USE;
void completion_copy(struct reminder *to, const struct reminder *from);

#endif
