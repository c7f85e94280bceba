/* Follow-ups: commands that must follow a decision in other partitions.
 *
 * A procedure lives in its entry node's memory, so it may end between any two commands. Therefore one command decides,
 * and its reducer stores what must follow in the outbox, in the same transaction. For example, the command that
 * disables an account stores the revocation of its keys for the system partition.
 *
 * Invariant: each follow-up is applied exactly once, and those from one partition to another in the order in which they
 * were stored. The request delivers them itself before its next step (struct op.has_follow_ups). If it does not, the
 * source's leader does. They have their own range of the outbox, so they wait behind no events, and pass a full disk.
 */
#ifndef BELFRY_ACTORS_SHARED_FOLLOW_UP_H
#define BELFRY_ACTORS_SHARED_FOLLOW_UP_H

#include "actors/kind.h"

/* In a reducer, from FOLLOW_UPS_SINCE on: the command will be applied at `address`, for the same caller. In the
 * reducer's own partition it is applied before this returns. Nobody sees its reply, and a refusal drops it. Its own
 * follow-ups are delivered too, but no request waits for them. Errors: those of the storage. */
enum err follow_up_send(struct command_context *ctx, uint8_t kind, uint8_t op, struct address address,
                        const void *in) MUST_USE;

/* Whether the partition with these rows holds follow-ups that `target` may not have applied yet. */
bool follow_ups_are_pending(struct rows *rows, unsigned target);
/* Before the next step: `target` has applied all follow-ups that `source` holds for it now. For a request that must not
 * overtake those of an earlier one. */
void procedure_deliver_follow_ups(struct procedure *p, unsigned source, unsigned target);

#endif
