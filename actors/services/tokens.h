/* Signing and verifying tokens (node/exec/services/signing.c). Nothing here waits. */
#ifndef BELFRY_ACTORS_SERVICES_TOKENS_H
#define BELFRY_ACTORS_SERVICES_TOKENS_H

#include "actors/procedure.h"

/* What a facade's token says (node/crypto/token.h). */
struct facade_claims {
    const char *facade;
    struct id account;
    int64_t stamp_ms;   /* procedure_stamp, from before the password was read */
    int64_t lifetime_s; /* counted from the stamp */
    struct bytes more;  /* JSON members that the product's clients look at */
    struct id session;  /* ends the token with it; none: it belongs to none */
};

enum {
    SERVICE_STAMP = SERVICE_ID('s', 't', 'm', 'p'),
    SERVICE_REFRESH_GRACE = SERVICE_ID('g', 'r', 'c', 'e'),
    SERVICE_SIGN = SERVICE_ID('s', 'i', 'g', 'n'),
    SERVICE_SIGN_FACADE = SERVICE_ID('f', 's', 'i', 'g'),
    SERVICE_VERIFY_FACADE = SERVICE_ID('f', 'v', 'e', 'r')
};

struct token_request {
    struct caller caller;
    struct facade_claims claims;
    struct bytes token;
    struct id id; /* of the verified token; its time is the stamp */
    struct buf *out;
    enum err err;
};

/* The time for a new token of this account: a later revocation ends the token. */
static inline int64_t procedure_stamp(struct procedure *p, struct id account)
{
    struct token_request request = {.caller.account = account};
    procedure_ask(p, SERVICE_STAMP, &request);
    return request.claims.stamp_ms;
}
/* --refresh-grace-s */
static inline int64_t procedure_refresh_grace_ms(struct procedure *p)
{
    int64_t grace_ms = 0;
    procedure_ask(p, SERVICE_REFRESH_GRACE, &grace_ms);
    return grace_ms;
}
/* Appends an access token. `more` is further JSON members, or nothing. */
static inline enum err procedure_sign(struct procedure *p, struct id account, struct id session, enum role role,
                                      int64_t stamp_ms, int64_t lifetime_s, struct bytes more, struct buf *out)
{
    struct token_request request = {.caller = {account, session, role},
                                    .claims = {.stamp_ms = stamp_ms, .lifetime_s = lifetime_s, .more = more},
                                    .out = out};
    procedure_ask(p, SERVICE_SIGN, &request);
    return request.err;
}
static inline enum err procedure_sign_facade(struct procedure *p, const struct facade_claims *claims, struct buf *out)
{
    struct token_request request = {.claims = *claims, .out = out};
    procedure_ask(p, SERVICE_SIGN_FACADE, &request);
    return request.err;
}
/* Whose token this is, of that facade; it may have been made for something else than requests. out_id may be
 * NULL. Errors: ERR_UNAUTHORIZED. */
static inline enum err procedure_verify_facade(struct procedure *p, const char *facade, struct bytes token,
                                               struct caller *out, struct id *out_id)
{
    struct token_request request = {.claims.facade = facade, .token = token};
    procedure_ask(p, SERVICE_VERIFY_FACADE, &request);
    if (request.err == OK) {
        *out = request.caller;
    }
    if (request.err == OK && out_id != NULL) {
        *out_id = request.id;
    }
    return request.err;
}

#endif
