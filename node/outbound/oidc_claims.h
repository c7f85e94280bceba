/* Reads a user from the claims of an ID token and of the UserInfo endpoint (OpenID Connect Core 1.0, section 5). */
#ifndef BELFRY_IDENTITY_OIDC_CLAIMS_H
#define BELFRY_IDENTITY_OIDC_CLAIMS_H

#include <jansson.h>

#include "node/outbound/person.h"

struct oidc_claims {
    const json_t *token;    /* verified */
    const json_t *userinfo; /* about the same subject, or NULL */
    const char *incomplete; /* why claims may be missing that the user has; NULL: the issuer has told everything */
};

/* Fills all of `out` but the issuer, which it must have already. The ID token's claims take precedence. */
void oidc_read_person(const struct oidc_claims *claims, const char *admin_group, struct person *out);

#endif
