/* Fetches and caches an issuer's metadata (OpenID Connect Discovery 1.0) and its key set (RFC 7517). A copy is fresh
 * for as long as its Cache-Control says, at most an hour. If the issuer then fails, the copy serves for up to a day. An
 * error or an incomplete document never replaces it. */
#ifndef BELFRY_IDENTITY_OIDC_DISCOVERY_H
#define BELFRY_IDENTITY_OIDC_DISCOVERY_H

#include "node/outbound/oidc_http.h"

struct oidc_document {
    json_t *json;                     /* NULL: there is no copy */
    int64_t fetched_s, fresh_until_s; /* monotonic */
};

struct oidc_discovery {
    struct oidc_http *http; /* borrowed */
    const char *issuer;     /* as the operator spells it; the metadata has the issuer's own spelling */
    struct oidc_document metadata, keys;
};

void oidc_discovery_close(struct oidc_discovery *discovery);

/* The issuer's URL in a setting, without a final slash. It points into the setting. */
struct bytes oidc_issuer_of_setting(const char *setting);

/* After true, metadata.json has the strings issuer, authorization_endpoint, token_endpoint and jwks_uri. */
bool oidc_load_metadata(struct oidc_discovery *discovery, char why[PROVIDER_WHY_BYTES]) MUST_USE;

/* Whether keys.json may be used without asking the issuer. */
bool oidc_keys_are_fresh(const struct oidc_discovery *discovery);
/* Needs the metadata. After false, keys.json is the older copy or NULL. */
bool oidc_fetch_keys(struct oidc_discovery *discovery, char why[PROVIDER_WHY_BYTES]) MUST_USE;

#endif
