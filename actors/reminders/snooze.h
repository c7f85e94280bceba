/* A snooze silences a reminder for all its users, so it must not outlast its author's assignment.
 *
 * `snoozed_by` names the author, unless that is the owner. It stays for as long as undoing a completion could bring the
 * snooze back. It becomes the zero id when the author leaves, and no stored reminder is snoozed by the zero id. */
#ifndef BELFRY_ACTORS_REMINDERS_SNOOZE_H
#define BELFRY_ACTORS_REMINDERS_SNOOZE_H

#include "actors/reminders/body.h"

enum err reminder_snooze(struct command_context *ctx, const void *raw, struct reply *reply);
/* Call it for each change, before `after` is indexed. */
void snooze_update(const struct command_context *ctx, const struct reminder *before, struct reminder *after);
/* Ends the snooze if this account is its author. */
void snooze_end_by(const struct command_context *ctx, struct reminder *r, struct id account);

/* The reminder's times without its snooze, as computed for the version `based_on`. */
struct snooze_cancel {
    struct fieldset set;
    struct id id;
    int64_t based_on, armed_at, next_at;
};
extern const struct field snooze_cancel_in[];
/* Their state is a struct write_state. */
extern const struct step snooze_cancel_steps[];
enum err snooze_cancel_reduce(struct command_context *ctx, const void *raw, struct reply *reply);

#endif
