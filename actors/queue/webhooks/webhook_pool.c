/* Tracks a webhook's running requests. */
#include "actors/queue/webhooks/webhook_pool.h"

#include <sys/param.h>

enum { LINGER_MS = 5 };

struct pool_data {
    int64_t updated_at; /* of the webhook that the breaker describes */
    struct breaker breaker;
    bool is_failing;
    unsigned concurrency; /* the pool has more slots if it was lowered */
};
struct running_attempt {
    struct breaker_request request;
    struct receipt receipt;
    unsigned number;
    bool has_tenant, is_outdated;
};

static struct running_attempt *attempt_in(const struct post_pool *pool, size_t slot)
{
    return pool->slots[slot]->data;
}

struct post_pool *webhook_pool_open(struct procedure *p, const struct webhook *webhook)
{
    const unsigned concurrency =
        webhook->concurrency > 0 ? (unsigned)webhook->concurrency : LIMIT_WEBHOOK_CONCURRENCY_DEFAULT;
    struct post_pool *pool =
        procedure_post_pool(p, concurrency, sizeof(struct pool_data), sizeof(struct running_attempt));
    struct pool_data *data = pool->data;
    data->concurrency = concurrency;
    if (data->updated_at != webhook->updated_at) {
        data->updated_at = webhook->updated_at;
        data->is_failing = false;
        data->breaker = (struct breaker){.asked_until = webhook->backoff_until}; /* of an earlier leader */
        for (size_t i = 0; i < pool->len; i++) {
            attempt_in(pool, i)->is_outdated = true;
        }
    }
    return pool;
}

struct breaker_permit webhook_pool_permit(const struct post_pool *pool, int64_t now_ms)
{
    const struct pool_data *data = pool->data;
    struct breaker_load load = {.concurrency = data->concurrency};
    for (size_t i = 0; i < pool->len; i++) {
        if (pool->slots[i]->state != POST_SLOT_FREE) {
            breaker_load_add(&load, &attempt_in(pool, i)->request);
        }
    }
    return breaker_permit(&data->breaker, &load, now_ms);
}

void webhook_pool_start(struct procedure *p, struct post_pool *pool, const struct webhook_attempt *attempt)
{
    struct pool_data *data = pool->data;
    size_t slot = 0;
    while (slot < pool->len - 1 && pool->slots[slot]->state != POST_SLOT_FREE) {
        slot++;
    }
    const struct breaker_message message = {attempt->receipt.partition, attempt->receipt.number};
    *attempt_in(pool, slot) =
        (struct running_attempt){.request = breaker_start(&data->breaker, message, attempt->number > 1, p->now_ms),
                                 .receipt = attempt->receipt,
                                 .number = attempt->number,
                                 .has_tenant = attempt->has_tenant};
    struct webhook_post post = attempt->post;
    post.is_extra = post_pool_count(pool, POST_SLOT_RUNNING) >= LIMIT_WEBHOOK_CONCURRENCY_DEFAULT;
    procedure_post_start(p, slot, &post);
}

int64_t webhook_pool_linger_ms(const struct post_pool *pool, int64_t now_ms)
{
    int64_t linger_ms = 0;
    for (size_t i = 0; i < pool->len; i++) {
        if (pool->slots[i]->state == POST_SLOT_RUNNING) {
            linger_ms = MAX(linger_ms, attempt_in(pool, i)->request.started_at + LINGER_MS - now_ms);
        }
    }
    return post_pool_count(pool, POST_SLOT_ENDED) > 0 ? MIN(linger_ms, LINGER_MS) : 0;
}

static unsigned count_sent(const struct post_pool *pool)
{
    unsigned count = 0;
    for (size_t i = 0; i < pool->len; i++) {
        count += pool->slots[i]->state != POST_SLOT_FREE && !pool->slots[i]->result.unsent;
    }
    return count;
}

size_t webhook_pool_collect(struct post_pool *pool, const struct webhook *webhook, int64_t now_ms,
                            struct webhook_attempt *out)
{
    struct pool_data *data = pool->data;
    size_t len = 0;
    const unsigned open = count_sent(pool);
    for (size_t i = 0; i < pool->len; i++) {
        struct post_slot *slot = pool->slots[i];
        const struct running_attempt *ended = slot->data;
        if (slot->state != POST_SLOT_ENDED) {
            continue;
        }
        const bool pauses_tenant = !ended->is_outdated && ended->has_tenant && webhook->retry_after_per_tenant &&
                                   webhook_asked_ms(&slot->result) > 0;
        if (!ended->is_outdated && !pauses_tenant) {
            breaker_record(&data->breaker, &ended->request, &slot->result, open, now_ms);
        }
        const bool was_failing = data->is_failing;
        if (!ended->is_outdated && !slot->result.unsent) {
            data->is_failing = !webhook_has_taken(&slot->result);
        }
        out[len++] = (struct webhook_attempt){.post = slot->result,
                                              .receipt = ended->receipt,
                                              .number = ended->number,
                                              .is_outdated = ended->is_outdated,
                                              .pauses_tenant = pauses_tenant,
                                              .is_first_failure = data->is_failing && !was_failing};
        slot->state = POST_SLOT_FREE;
    }
    return len;
}

int64_t webhook_pool_backoff_until(const struct post_pool *pool, int64_t now_ms)
{
    const struct pool_data *data = pool->data;
    return breaker_backoff_until(&data->breaker, now_ms);
}
