/* Every kind of credential, declared once: what creates it, what ends it, its notice, and where its owner sees it.
 *
 * If each change of an account had its own list of what it ends, a new kind would be missing from some, and would
 * outlast a reset. So a reducer names only its event, and the declarations say what ends.
 *
 * Invariant (credentials_check): each kind declares its effect for every event, and each route that returns a secret
 * and each table that acts for an account belongs to a kind. The access matrix tries the declarations on a cluster. */
#ifndef BELFRY_ACTORS_AUTH_CREDENTIALS_H
#define BELFRY_ACTORS_AUTH_CREDENTIALS_H

#include "actors/auth/auth.h"
#include "actors/shared/mail_type.h"

enum credential_type {
    CREDENTIAL_PASSWORD,
    CREDENTIAL_SESSION,
    CREDENTIAL_TOKEN,
    CREDENTIAL_APP_PASSWORD,
    CREDENTIAL_API_KEY,
    CREDENTIAL_IDENTITY,
    CREDENTIAL_SECOND_FACTOR,
    CREDENTIAL_RESET_LINK,
    CREDENTIAL_VERIFICATION_LINK,
    CREDENTIAL_SIGN_IN_CODE,
    CREDENTIAL_CALENDAR_FEED,
    CREDENTIAL_ACCOUNT_WEBHOOK,
    CREDENTIAL_TOPIC_WEBHOOK,
    CREDENTIAL_CHANNEL_WEBHOOK,
    CREDENTIAL_INVITATION,
    CREDENTIAL_SIGNUP_INVITATION,
    CREDENTIAL_SCRIPT,
    CREDENTIAL_AUTO_REPLY,
    CREDENTIAL_SCHEDULE,
    CREDENTIAL_TYPES
};

enum credential_event {
    ON_SIGN_OUT_EVERYWHERE,
    ON_NEW_PASSWORD,
    ON_NEW_EMAIL,
    ON_REVOKE_ALL, /* it ends at least what a new password does, since one request may do both */
    ON_DISABLE,
    ON_DELETE,
    CREDENTIAL_EVENTS
};

/* A paused credential stays stored, and each use checks the account (delegation.h). */
enum credential_effect { EFFECT_UNDECLARED, EFFECT_STAYS, EFFECT_PAUSES, EFFECT_ENDS };

/* Where a kind is checked, and so how it ends. */
enum credential_store {
    STORE_UNDECLARED,
    STORE_ACCOUNT,   /* rows of the account's partition: by `end` */
    STORE_TOKEN,     /* signed, and not stored: by a revocation (access.h) */
    STORE_API_KEY,   /* rows of the system partition: with that revocation */
    STORE_DELEGATION /* rows of any partition: by a sweep (revoke_delegations.h) */
};

struct credential_change {
    enum credential_event event;
    struct account *account; /* in arena memory. The reducer stores it afterwards, unless it only signs out */
    struct id kept_session, kept_identity;
};

struct credential {
    const char *name, *label;      /* in the API; in an email */
    const char *const *created_by; /* names of routes, up to a NULL */
    const char *shown_by;          /* the route at which its owner sees it, */
    const char *why_hidden;        /* or why there is none */
    enum mail_type notice;         /* of a new one, */
    const char *why_silent;        /* or why there is none */
    enum credential_effect effects[CREDENTIAL_EVENTS];
    enum credential_store store;
    enum err (*end)(struct command_context *ctx, const struct credential_change *change);
    enum delegation_type delegation;
};
extern const struct credential credentials[CREDENTIAL_TYPES];

/* ---- in reducers of the account's partition ---- */

/* Ends all that the event ends. It is the two functions below. */
enum err credentials_end(struct command_context *ctx, const struct credential_change *change) MUST_USE;
/* The part in this partition. Imports and restores, which cannot use the outbox, revoke tokens themselves. */
enum err credentials_end_local(struct command_context *ctx, const struct credential_change *change) MUST_USE;
/* The part in other partitions, as follow-ups. */
enum err credentials_end_remote(struct command_context *ctx, enum credential_event event, struct id account,
                                struct id kept_session) MUST_USE;
/* Before a credential is created: the caller's session may have been revoked since its request was authenticated, and
 * the new credential would outlast that. Errors: ERR_UNAUTHORIZED. */
enum err credential_check_creator(struct command_context *ctx) MUST_USE;
/* Queues the notice of a new credential. */
enum err credential_announce(struct command_context *ctx, struct id account, enum credential_type type) MUST_USE;

/* For a notice: a line for each kind that outlasts the event, except the password. Arena memory. */
struct bytes credentials_remaining(enum credential_event event, struct arena *arena);

/* At the start: adds a line for each violation of the invariant. */
void credentials_check(const struct credential *declared, size_t len, const struct kind *const list[],
                       struct buf *faults);

#endif
