/* Ending access. Tokens and API keys are checked against the system partition, but the account's partition decides
 * that they end. Its reducer sends the revocation as a follow-up (actors/shared/follow_up.h).
 *
 * A revocation covers what was issued until it arrives, because a sign-in may have read the account just before the
 * decision. So that a late one ends nothing newer than its decision, sign-ins and new keys deliver it first. */
#ifndef BELFRY_ACTORS_AUTH_ACCESS_H
#define BELFRY_ACTORS_AUTH_ACCESS_H

#include "actors/procedure.h"

/* ---- in reducers. Below FOLLOW_UPS_SINCE they do nothing ---- */

enum err access_revoke_session(struct command_context *ctx, struct id session) MUST_USE;
/* The account's tokens, but for those of the session `except`, which may be none. */
enum err access_revoke_tokens(struct command_context *ctx, struct id account, struct id except) MUST_USE;
/* Its tokens and its API keys. */
enum err access_revoke_all(struct command_context *ctx, struct id account, struct id except) MUST_USE;

/* ---- in procedures ---- */

/* For a step that has just read the account's partition. Returns true if revocations wait there: then they are applied
 * before the next step, and the procedure must take its stamp again. `*has_waited` lets that happen only once. */
bool access_awaits_revocations(struct procedure *p, struct id account, bool *has_waited);

#endif
