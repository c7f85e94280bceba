/* A giver's deletion of a wide topic must not erase some partitions before another refuses. So it first seals each
 * one, beginning with the home. A sealed partition takes no message and no change of settings, so nothing can end the
 * giver's right to delete it. If one refuses the seal, the others are unsealed. Seals expire, because the request may
 * be cut short. Since GIFT_IN_USE_SINCE.
 *
 * A deletion with `if_published` seals the partitions in the same way. */
#ifndef BELFRY_ACTORS_QUEUE_WITHDRAWAL_H
#define BELFRY_ACTORS_QUEUE_WITHDRAWAL_H

#include "actors/queue/rows/group.h"

enum { WITHDRAWAL_SEAL_MS = 30 * 1000 };

/* Errors: ERR_OVERLOADED, which clients retry. */
static inline enum err withdrawal_check_unsealed(const struct queue *queue)
{
    return queue->state.sealed_until > queue->ctx->now_ms ? ERR_OVERLOADED : OK;
}

struct withdrawal_seal {
    struct fieldset set;
    bool is_sealed;
    int64_t if_published; /* erase_condition.h */
};
extern const struct field withdrawal_seal_fields[];
enum err withdrawal_seal_reduce(struct command_context *ctx, const void *in, struct reply *reply);

#endif
