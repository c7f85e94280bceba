/* What a webhook's background job keeps between its runs: the running requests with their receipts, and the circuit
 * breaker. No function here reads rows, and a step that changes the pool must not either (post_pool.h). */
#ifndef BELFRY_ACTORS_QUEUE_WEBHOOK_POOL_H
#define BELFRY_ACTORS_QUEUE_WEBHOOK_POOL_H

#include "actors/queue/rows/delivery.h"
#include "actors/queue/webhooks/breaker.h"
#include "actors/shared/webhook.h"

/* One attempt of one message. */
struct webhook_attempt {
    struct webhook_post post;
    struct receipt receipt;
    unsigned number; /* from 1 */
    bool has_tenant;
    /* Set when it has ended. */
    bool is_outdated;      /* the webhook has changed since, so the response may be from another server */
    bool pauses_tenant;    /* its Retry-After applies to its tenant only */
    bool is_first_failure; /* since the last success */
};

/* Makes room for the webhook's concurrency. Forgets what is known about the server if the webhook has changed. */
struct post_pool *webhook_pool_open(struct procedure *p, const struct webhook *webhook);
static inline bool webhook_pool_is_idle(const struct post_pool *pool)
{
    return post_pool_count(pool, POST_SLOT_FREE) == pool->len;
}
struct breaker_permit webhook_pool_permit(const struct post_pool *pool, int64_t now_ms);
/* Needs a free slot, which a permit guarantees. */
void webhook_pool_start(struct procedure *p, struct post_pool *pool, const struct webhook_attempt *attempt);
/* How long to wait before collecting, so that the responses of a fast server are settled in one command. */
int64_t webhook_pool_linger_ms(const struct post_pool *pool, int64_t now_ms);
/* Frees the slots that have ended, and tells the breaker. Returns the number of attempts in `out`, which needs room
 * for one in each slot. */
size_t webhook_pool_collect(struct post_pool *pool, const struct webhook *webhook, int64_t now_ms,
                            struct webhook_attempt *out);
/* For webhook.backoff_until. */
int64_t webhook_pool_backoff_until(const struct post_pool *pool, int64_t now_ms);

#endif
