/* The invariants of accounts that span partitions, and their repairs (actors/shared/cross_check.h). */
#ifndef BELFRY_ACTORS_AUTH_CROSS_CHECKS_H
#define BELFRY_ACTORS_AUTH_CROSS_CHECKS_H

#include "actors/shared/cross_check.h"

/* Never reused. */
enum cross_check_op { AUTH_REPAIR_NAME = 205, AUTH_REPAIR_ACCESS, AUTH_REVOKE_DISABLED };

/* An email address or identity leads only to an account that has it. */
extern const struct cross_check leaked_names_check;
/* A disabled account has no API key. */
extern const struct cross_check disabled_keys_check;

/* The state of both is the account's struct id. */
extern const struct step repair_name_steps[], repair_access_steps[];
/* Ends the account's tokens and API keys. Errors: ERR_NOT_FOUND, it is not disabled. */
enum err account_revoke_disabled(struct command_context *ctx, const void *in, struct reply *reply);

#endif
