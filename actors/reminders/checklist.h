/* A reminder's steps. They are a part of its record, so they need no cascade, and move and vanish with it. */
#ifndef BELFRY_ACTORS_REMINDERS_CHECKLIST_H
#define BELFRY_ACTORS_REMINDERS_CHECKLIST_H

#include "actors/reminders/body.h"

/* Of the kind `reminders`, never reused. */
enum { CHECKLIST_PUT = 90, CHECKLIST_DELETE, CHECKLIST_DO_PUT, CHECKLIST_DO_DELETE };

struct reminder_step {
    struct fieldset set;
    struct bytes id, text;
    bool done;
};
/* As stored and shown, and as a reminder's body has it. They differ only in what is required. */
extern const struct field reminder_step_fields[], reminder_step_in[];
#define CHECKLIST_FIELD(tag, s, table, flags)                                                                    \
    {                                                                                                            \
        FIELD_AT(TYPE_OBJECTS, tag, s, steps, flags), .sub = (table), .sub_size = sizeof(struct reminder_step),  \
                                                      .max = LIMIT_REMINDER_STEPS, .since = REMINDER_LISTS_SINCE \
    }

struct checklist_change {
    struct fieldset set;
    struct id id;
    struct bytes step, text;
    bool done;
    int64_t due_at; /* the occurrence that the user saw */
    bool all_day;
};
extern const struct field checklist_put_in[], checklist_delete_in[];

/* Takes the first of the steps. Returns false at the end. */
bool checklist_next(struct bytes *steps, struct reminder_step *out) MUST_USE;
/* Applies the body's `steps`. Errors: ERR_INVALID_FIELDS. */
enum err checklist_apply(struct command_context *ctx, const struct reminder_body *in, struct reminder *r,
                         struct reply *reply) MUST_USE;
/* Opens all steps again if the change has taken a series to a later occurrence. */
void checklist_reopen(struct arena *arena, const struct reminder *before, struct reminder *after);
/* For undo.h: gives `saved` the ids of the steps that are done, and ticks those again. */
void checklist_save_ticks(struct arena *arena, const struct reminder *r, struct reminder *saved);
void checklist_restore_ticks(struct arena *arena, const struct reminder *saved, struct reminder *r);

enum err checklist_put(struct command_context *ctx, const void *in, struct reply *reply);
enum err checklist_delete(struct command_context *ctx, const void *in, struct reply *reply);
/* For op.growth: a full account can still tick a step. */
int64_t checklist_growth(const void *in, size_t size);
extern const struct step checklist_put_steps[], checklist_delete_steps[]; /* procedures.c */

#endif
