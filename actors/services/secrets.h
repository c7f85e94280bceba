/* What procedures do with the cluster's secrets (node/exec/services/secret_services.c). Nothing here waits. */
#ifndef BELFRY_ACTORS_SERVICES_SECRETS_H
#define BELFRY_ACTORS_SERVICES_SECRETS_H

#include "actors/procedure.h"

/* A secret as a row holds it, sealed for that row (node/crypto/seal.h). */
struct sealed_secret {
    uint8_t table;
    struct bytes key; /* of the row */
    struct bytes value;
    bool deterministic; /* equal secrets are sealed to equal bytes, so a reducer can compare them */
};

enum {
    SERVICE_SEAL = SERVICE_ID('s', 'e', 'a', 'l'),
    SERVICE_OPEN_SECRET = SERVICE_ID('o', 's', 'e', 'c'),
    SERVICE_IDENTIFY_SECRET = SERVICE_ID('i', 's', 'e', 'c'),
    SERVICE_FIND_CODE = SERVICE_ID('t', 'o', 't', 'p'),
    SERVICE_DERIVE = SERVICE_ID('d', 'e', 'r', 'v')
};
enum { PROCEDURE_DERIVED_BYTES = 24 };

struct secret_request {
    const struct sealed_secret *sealed;
    struct bytes in;
    int64_t number;
    void *out;
    bool succeeded;
};

static inline bool procedure_ask_secret(struct procedure *p, uint32_t service, struct secret_request request)
{
    procedure_ask(p, service, &request);
    return request.succeeded;
}
/* Appends the secret in the form in which a row may hold it; the value of `place` is not looked at. The kind
 * must list the field in struct kind.sealed. */
static inline void procedure_seal(struct procedure *p, const struct sealed_secret *place, struct bytes secret,
                                  struct buf *out)
{
    (void)procedure_ask_secret(p, SERVICE_SEAL, (struct secret_request){.sealed = place, .in = secret, .out = out});
}
/* Appends the secret, which the caller must wipe (buf_wipe). Returns false if this node cannot open it. */
static inline bool procedure_open_secret(struct procedure *p, const struct sealed_secret *sealed, struct buf *out)
{
    return procedure_ask_secret(p, SERVICE_OPEN_SECRET, (struct secret_request){.sealed = sealed, .out = out});
}
/* Writes the id of the cluster secret that sealed it (member_secrets.h). Returns whether that is the first one. */
static inline bool procedure_identify_secret(struct procedure *p, const struct sealed_secret *sealed, void *out_id)
{
    return procedure_ask_secret(p, SERVICE_IDENTIFY_SECRET, (struct secret_request){.sealed = sealed, .out = out_id});
}
/* Whether an authenticator app that has this secret shows the code now: then *out_step is the step of time that the
 * code belongs to (node/crypto/totp.h). */
static inline bool procedure_find_code(struct procedure *p, const struct sealed_secret *secret, struct bytes code,
                                       int64_t *out_step)
{
    return procedure_ask_secret(p, SERVICE_FIND_CODE,
                                (struct secret_request){.sealed = secret, .in = code, .out = out_step});
}
/* A key that only this cluster can make of these bytes, and always makes again: their hash, keyed with its n-th secret.
 * The first one is in use; those behind it are there while the operator changes it. False: there is no n-th one. */
static inline bool procedure_derive(struct procedure *p, unsigned n, struct bytes from,
                                    uint8_t out[PROCEDURE_DERIVED_BYTES])
{
    return procedure_ask_secret(p, SERVICE_DERIVE, (struct secret_request){.in = from, .number = n, .out = out});
}

#endif
