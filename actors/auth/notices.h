/* Emails that tell a user of a change to their credentials. */
#ifndef BELFRY_ACTORS_AUTH_NOTICES_H
#define BELFRY_ACTORS_AUTH_NOTICES_H

#include "actors/auth/auth.h"
#include "actors/shared/mail_queue.h"

/* Queues a notice to the account's present address if that is verified: any other may be a stranger's. */
enum err account_notify(struct command_context *ctx, const struct account *account, enum mail_type type) MUST_USE;
enum err account_notify_by_id(struct command_context *ctx, struct id id, enum mail_type type) MUST_USE;

#endif
