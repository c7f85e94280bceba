/* The optional notifications about reminders that an account has chosen. All are off by default. */
#ifndef BELFRY_ACTORS_REMINDERS_NOTICE_SETTINGS_H
#define BELFRY_ACTORS_REMINDERS_NOTICE_SETTINGS_H

#include "actors/reminders/reminders.h"

/* TABLE_REMINDER_NOTICES, key = account. */
struct notice_settings {
    struct fieldset set;
    bool email_assigned, email_details;
    bool push_completed, push_declined;
};
extern const struct field notice_settings_fields[], notice_settings_in[];

enum err notice_settings_load(struct rows *rows, struct id account, struct notice_settings *out) MUST_USE;
enum err notice_settings_erase(struct rows *rows, struct id account) MUST_USE;

enum err notice_settings_query(struct query_context *ctx, const void *in, struct reply *reply);
enum err notice_settings_reduce(struct command_context *ctx, const void *raw, struct reply *reply);
extern const struct step notice_settings_steps[];

#endif
