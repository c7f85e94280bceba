/* The routes that concern all kinds of credentials: revoking them, and listing their declarations. */
#ifndef BELFRY_ACTORS_AUTH_CREDENTIAL_ROUTES_H
#define BELFRY_ACTORS_AUTH_CREDENTIAL_ROUTES_H

#include "actors/kind.h"

/* Never reused. */
enum credential_op { AUTH_CREDENTIAL_TYPES = 176, AUTH_REVOKE_CREDENTIALS, AUTH_END_CREDENTIALS };

struct revoke_credentials_in {
    struct fieldset set;
    struct bytes password;
};
extern const struct field revoke_credentials_fields[], credential_type_fields[];
extern const struct step revoke_credentials_steps[], credential_types_steps[];

/* AUTH_END_CREDENTIALS. Input: struct set_password, with `old` and `keep`. */
enum err credentials_revoke_reduce(struct command_context *ctx, const void *in, struct reply *reply);

/* For the procedures that set a password, whose state begins with a struct change_state. The first makes their next
 * command revoke all credentials too. The second is their last step. */
void credentials_revoke_with_password(struct procedure *p);
enum err credentials_finish_revoking(struct procedure *p);

#endif
