/* How an account gets and gives up a name: a username, an email address or an identity.
 *
 * A name and its account live in different partitions, and a request may end after any command. So the request only
 * opens a claim at the name, which keeps others out. The account's partition then decides, and sends the name a verdict
 * as a follow-up. If no verdict comes, the alarm `settle names` asks for one.
 *
 * Invariant: a claim is closed only when it can no longer complete. Each account has an epoch for that, which is a
 * fencing token. A claim records the epoch that its request has read, the deciding command needs that same epoch, and a
 * verdict closes only claims of earlier epochs. For example, a request stalls after its claim at epoch 3. The alarm
 * raises the epoch to 4, and the name is freed. The request's command is refused, and it claims the name again. */
#ifndef BELFRY_ACTORS_AUTH_CLAIM_H
#define BELFRY_ACTORS_AUTH_CLAIM_H

#include "actors/auth/names.h"

/* Never reused. */
enum { TABLE_CLAIM_EPOCH = 38 };
enum claim_op { AUTH_OPEN_CLAIM = 200, AUTH_SETTLE_CLAIM, AUTH_CLOSE_CLAIM, AUTH_RENAME, AUTH_LINK_IDENTITY };

/* ---- at the name (names.c) ---- */

/* The input of AUTH_OPEN_CLAIM, and the verdict that AUTH_CLOSE_CLAIM gets. */
struct claim_in {
    struct fieldset set;
    struct id account;
    int64_t epoch;
    bool verified; /* the address is verified, so it is taken from an account that has not verified it */
    bool is_held;  /* of a verdict: the account has the name */
};
extern const struct field claim_in_fields[];
enum err name_open_claim(struct command_context *ctx, const void *in, struct reply *reply);
enum err name_close_claim(struct command_context *ctx, const void *in, struct reply *reply);

/* ---- at the account (claim.c) ---- */

enum err claim_epoch(struct rows *rows, struct id account, int64_t *out) MUST_USE;
/* Whether the account has the name. One that is missing or being deleted has none. */
enum err claim_is_held(struct rows *rows, struct id account, struct bytes key, struct arena *arena, bool *out) MUST_USE;

/* In the deciding reducer, before it writes. A command from before CLAIM_CHECKS_SINCE has epoch 0.
 * Errors: ERR_OVERLOADED, the epoch is over. Unlike a 4xx, that is not stored for an Idempotency-Key. */
enum err claim_check_epoch(struct command_context *ctx, struct id account, int64_t epoch) MUST_USE;
/* In a reducer that has given the account this name, verified it, or taken it away: ends the epoch, and sends the
 * verdict. Does nothing for an empty key, or before CLAIM_CHECKS_SINCE. */
enum err claim_announce(struct command_context *ctx, struct id account, struct bytes key) MUST_USE;
/* In the reducer that removes a deleted account: frees all its names, and erases its identities and its epoch. */
enum err claims_release_all(struct command_context *ctx, struct id account) MUST_USE;

/* AUTH_SETTLE_CLAIM ends this epoch if it still lasts, and sends the name a verdict. */
struct claim_settle {
    struct fieldset set;
    struct bytes key;
    int64_t epoch;
    bool is_signup; /* if the account does not exist, it must never be created */
};
extern const struct field claim_settle_fields[];
enum err claim_settle_reduce(struct command_context *ctx, const void *in, struct reply *reply);

/* ---- in procedures (claim_steps.c) ---- */

struct claim {
    struct id account;
    struct bytes key;
    bool verified; /* as in struct claim_in */
    /* Sends the account's deciding command, with `epoch`. It may be called several times. p->state is the claim. */
    void (*decide)(struct procedure *p, struct claim *claim);
    /* Set by the steps. */
    int64_t epoch;
    unsigned attempts;
    enum err refusal;
    struct procedure_frame frame;
};
/* Ends the caller's step, as procedure_call does. In its next step the account has the name, and p->answer is the
 * deciding command's. Errors: ERR_USERNAME_TAKEN, ERR_EMAIL_TAKEN, and those of that command. */
enum err claim_run(struct procedure *p, struct claim *claim) MUST_USE;
/* Before the next step: the name has the account's verdict, and no claim up to this epoch can complete. */
void claim_settle(struct procedure *p, struct id account, struct bytes key, int64_t epoch, bool is_signup);

/* The alarm. Its state is a struct claim. */
extern const struct step settle_name_steps[];

#endif
