/* A password's hash is replaced while the password stays: that of another product (node/codec/formats/old_hash.h), or
 * one of ours with other parameters. Sessions and tokens go on. */
#ifndef BELFRY_ACTORS_AUTH_OLD_PASSWORD_H
#define BELFRY_ACTORS_AUTH_OLD_PASSWORD_H

#include "actors/auth/login.h"

/* Operation tags: in logs for ever. They go on from those of ask.h. */
enum old_password_op { AUTH_REPLACE_HASH = 208 };

/* Input: struct set_password, with `old` and `password`. Errors: ERR_CONFLICT, the account has another hash. */
enum err account_replace_hash(struct command_context *ctx, const void *in, struct reply *reply);
/* Behind login_verify, for logins that make no session: records a first use (account_use.h), renews the hash if that is
 * due, and goes on with `then`. job.phc is the account's hash again afterwards. */
extern const struct step login_renew_steps[];

#endif
