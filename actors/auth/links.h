/* A reset or verification link ends when the account's address or password changes. A new hash of the same password
 * is no change. */
#ifndef BELFRY_ACTORS_AUTH_LINKS_H
#define BELFRY_ACTORS_AUTH_LINKS_H

#include "actors/auth/auth.h"

/* Checks, before a new link is stored, that the address has not changed since the email's sender read it. `recipient`
 * is empty if the link is not emailed. Errors: ERR_CONFLICT, after which the sender starts again. */
enum err links_check_recipient(const struct command_context *ctx, struct bytes recipient,
                               struct bytes address) MUST_USE;

#endif
