/* Undoing `done`. A client cannot do that by sending the old values back: it does not see a series' start, and a new
 * due_at restarts or moves it. So the record keeps its earlier times until they change again. */
#ifndef BELFRY_ACTORS_REMINDERS_UNDO_H
#define BELFRY_ACTORS_REMINDERS_UNDO_H

#include "actors/reminders/record.h"

struct reminder_body;

/* Sets after->undo if this change is a `done`, and clears it if the times have changed in another way. */
void undo_record(struct command_context *ctx, const struct reminder_body *in, const struct reminder *before,
                 struct reminder *after);
enum err reminder_undo(struct command_context *ctx, const void *raw, struct reply *reply);

#endif
