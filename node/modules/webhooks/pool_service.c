/* Keeps a background job's webhook requests between its runs, and wakes the job when one ends. */
#include "node/modules/webhooks/pool_service.h"

#include <stdlib.h>

#include "node/exec/background/errands.h"
#include "node/modules/webhooks/post_batch.h"

struct attached_pool {
    struct errand_attachment attachment;
    struct post_pool pool;
    struct call *call; /* has the same address in each run */
    bool is_awaited;
};
struct pooled_post {
    struct post_slot slot;
    struct attached_pool *owner;
    struct posts *running; /* or NULL */
};

static struct pooled_post *post_of(const struct attached_pool *owner, size_t slot)
{
    return container_of(owner->pool.slots[slot], struct pooled_post, slot);
}

static void free_pool(struct errand_attachment *attachment)
{
    struct attached_pool *owner = container_of(attachment, struct attached_pool, attachment);
    for (size_t i = 0; i < owner->pool.len; i++) {
        struct pooled_post *post = post_of(owner, i);
        if (post->running != NULL) {
            posts_abandon(post->running);
        }
        free(post->slot.data);
        free(post);
    }
    free(owner->pool.slots);
    free(owner->pool.data);
    free(owner);
}

static bool is_busy(struct errand_attachment *attachment)
{
    const struct attached_pool *owner = container_of(attachment, struct attached_pool, attachment);
    return post_pool_count(&owner->pool, POST_SLOT_FREE) < owner->pool.len;
}

static struct attached_pool *pool_of(struct call *call)
{
    return container_of(*errand_attachment_of(call), struct attached_pool, attachment);
}

static void grow(struct attached_pool *owner, const struct post_pool_request *request)
{
    struct post_pool *pool = &owner->pool;
    if (request->slots <= pool->len) {
        return;
    }
    pool->slots = mem_realloc(pool->slots, request->slots * sizeof(struct post_slot *));
    while (pool->len < request->slots) {
        struct pooled_post *post = mem_zalloc(sizeof *post);
        post->owner = owner;
        post->slot.data = mem_zalloc(request->slot_data_size);
        pool->slots[pool->len++] = &post->slot;
    }
}

void post_pool_serve(struct call *call, void *request)
{
    struct post_pool_request *asked = request;
    struct errand_attachment **attachment = errand_attachment_of(call);
    if (*attachment == NULL) {
        struct attached_pool *owner = mem_zalloc(sizeof *owner);
        owner->attachment = (struct errand_attachment){.free = free_pool, .is_busy = is_busy};
        owner->pool.data = mem_zalloc(asked->data_size);
        owner->call = call;
        *attachment = &owner->attachment;
    }
    grow(pool_of(call), asked);
    asked->pool = &pool_of(call)->pool;
}

static void on_ended(void *data)
{
    struct pooled_post *post = data;
    struct attached_pool *owner = post->owner;
    post->running = NULL;
    post->slot.state = POST_SLOT_ENDED;
    if (owner->is_awaited) {
        owner->is_awaited = false;
        call_resume(owner->call, OK);
    } else if (owner->call->under_way) {
        owner->call->wait.touched = true;
        wait_cut_short(&owner->call->wait);
    }
}

void post_pool_serve_start(struct call *call, void *request)
{
    const struct post_start_request *asked = request;
    struct pooled_post *post = post_of(pool_of(call), asked->slot);
    struct post_slot *slot = &post->slot;
    CHECK(slot->state == POST_SLOT_FREE);
    slot->result = *asked->post;
    post->running = posts_start(call->worker, &slot->result, 1, on_ended, post);
    slot->state = post->running != NULL ? POST_SLOT_RUNNING : POST_SLOT_ENDED;
}

void post_pool_serve_await(struct call *call, void *request)
{
    (void)request;
    struct attached_pool *owner = pool_of(call);
    CHECK(post_pool_count(&owner->pool, POST_SLOT_RUNNING) > 0);
    owner->is_awaited = true;
    call_await(call, 0);
}
