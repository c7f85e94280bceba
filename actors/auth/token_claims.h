/* What an access token says about its account: whether the address is verified, the id of an imported user, and the
 * application's own claims.
 *
 * Invariant: an application's claims are one JSON object, under the name `app`. So they cannot replace a claim of
 * belfry's, including one that a later release adds, and the application may have a `role` of its own. */
#ifndef BELFRY_ACTORS_AUTH_TOKEN_CLAIMS_H
#define BELFRY_ACTORS_AUTH_TOKEN_CLAIMS_H

#include "actors/auth/auth.h"

/* Of the JSON without white space: 422. The longest token then still fits a cookie of 4,096 bytes. */
#define LIMIT_CLAIMS_BYTES 1024

/* Operation tags, beside those of enum auth_op. */
enum { AUTH_PUT_TOKEN_CLAIMS = 241, AUTH_SET_TOKEN_CLAIMS };

/* Returns why this value of a FIELD_ANY cannot be an account's claims, or NULL. An empty object becomes no bytes. */
const char *token_claims_normalize(struct bytes *claims);

/* In a reducer whose reply becomes a token: adds `email_verified` to the packed account, in arena memory. */
enum err token_claims_complete(struct command_context *ctx, struct id id, struct bytes *account) MUST_USE;
/* Returns the JSON members for the token of such an account, in arena memory. */
struct bytes token_claims_members(struct procedure *p, const struct account *account);

/* PUT /v1/accounts/{id}/claims, and its command. The procedure's state is the command's input. */
struct token_claims_in {
    struct fieldset set;
    struct id id;
    struct bytes claims;
};
extern const struct field token_claims_in_fields[];
extern const struct step token_claims_put_steps[];
enum err token_claims_set_reduce(struct command_context *ctx, const void *in, struct reply *reply);

#endif
