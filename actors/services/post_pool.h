/* Webhook requests that run beside the steps of a background job (struct errand).
 *
 * procedure_post waits for all its requests, so the slowest one sets the pace. A pool's requests end one by one, and
 * each end wakes the job from procedure_wait. The pool outlasts the job's runs, so a run can end and free its memory
 * while a request hangs. A former leader finishes its requests; those of a job that is dropped are abandoned.
 *
 * A step that misses a row is rolled back, but the pool is not. So a step that changes the pool must read no rows. */
#ifndef BELFRY_ACTORS_POST_POOL_H
#define BELFRY_ACTORS_POST_POOL_H

#include "actors/services/posts.h"

enum post_slot_state { POST_SLOT_FREE, POST_SLOT_RUNNING, POST_SLOT_ENDED /* until the job frees it */ };
struct post_slot {
    enum post_slot_state state;
    struct webhook_post result; /* only its outputs are valid */
    void *data;                 /* the job's own; zeroed at first */
};
struct post_pool {
    struct post_slot **slots; /* a slot keeps its address while the pool grows */
    size_t len;
    void *data; /* the job's own; zeroed at first */
};

enum {
    SERVICE_POST_POOL = SERVICE_ID('p', 'o', 'o', 'l'),
    SERVICE_POST_START = SERVICE_ID('p', 's', 't', 'a'),
    SERVICE_POST_AWAIT = SERVICE_ID('p', 'a', 'w', 'a')
};
struct post_pool_request {
    size_t slots, data_size, slot_data_size;
    struct post_pool *pool;
};
struct post_start_request {
    size_t slot;
    const struct webhook_post *post;
};

/* Returns the job's pool, which the first call creates. It grows to so many slots, and never shrinks. */
static inline struct post_pool *procedure_post_pool(struct procedure *p, size_t slots, size_t data_size,
                                                    size_t slot_data_size)
{
    struct post_pool_request request = {.slots = slots, .data_size = data_size, .slot_data_size = slot_data_size};
    procedure_ask(p, SERVICE_POST_POOL, &request);
    return request.pool;
}
/* Copies the request, and starts it in a free slot. If it cannot be sent, the slot has ended on return. */
static inline void procedure_post_start(struct procedure *p, size_t slot, const struct webhook_post *post)
{
    procedure_ask(p, SERVICE_POST_START, &(struct post_start_request){slot, post});
}
/* Before the next step: one of the running requests has ended. Unlike procedure_wait, it works while the node stops. */
static inline void procedure_post_await(struct procedure *p)
{
    procedure_ask(p, SERVICE_POST_AWAIT, NULL);
}

static inline unsigned post_pool_count(const struct post_pool *pool, enum post_slot_state state)
{
    unsigned count = 0;
    for (size_t i = 0; i < pool->len; i++) {
        count += pool->slots[i]->state == state;
    }
    return count;
}

#endif
