/* Deletes an account's delegations in all partitions.
 *
 * They have no index by account, so each partition sweeps its tables, a bounded number of rows in each command. The
 * deciding command only leaves a row in each partition, as a follow-up. The request then runs the sweeps, or an alarm
 * does if the request has died.
 *
 * A sweep begins a second after the tokens were revoked, when every node refuses them. Otherwise a thief who repeats a
 * request could create a webhook again just after the sweep has deleted it. */
#ifndef BELFRY_ACTORS_AUTH_REVOKE_DELEGATIONS_H
#define BELFRY_ACTORS_AUTH_REVOKE_DELEGATIONS_H

#include "actors/kind.h"

/* Never reused. */
enum { TABLE_DELEGATION_SWEEP = 211 };
enum delegation_sweep_op { AUTH_BEGIN_SWEEP = 186, AUTH_SWEEP, AUTH_FINISH_SWEEP };

/* In the deciding reducer. */
enum err delegations_revoke(struct command_context *ctx, struct id account) MUST_USE;
/* The rest of its request. The state of both begins with a struct change_state, whose `account` this one needs. */
extern const struct step sweep_delegations_steps[], finish_sweep_steps[];

/* The key of both commands is the account. */
enum err delegation_sweep_begin(struct command_context *ctx, const void *in, struct reply *reply);
enum err delegation_sweep_continue(struct command_context *ctx, const void *in, struct reply *reply);
int64_t delegation_sweeps_due(struct rows *rows);

#endif
