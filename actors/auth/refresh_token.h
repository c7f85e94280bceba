/* A refresh token: what it is made of, and how the next one is derived from it (auth.md, "Refresh tokens"). session.c
 * has the functions. */
#ifndef BELFRY_ACTORS_AUTH_REFRESH_TOKEN_H
#define BELFRY_ACTORS_AUTH_REFRESH_TOKEN_H

#include "node/base/digest.h"
#include "node/base/id.h"

struct refresh_token {
    struct id account, session;
    uint8_t family[16], secret[32];
};
bool refresh_token_parse(struct bytes text, struct refresh_token *out) MUST_USE;
struct digest refresh_token_family(const struct refresh_token *token);
struct digest refresh_token_secret(const struct refresh_token *token);
/* The token becomes the one that follows it with this salt. */
void refresh_token_advance(struct refresh_token *token, const uint8_t salt[DERIVED_BYTES]);

#endif
