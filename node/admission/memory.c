/* Counts the bytes of each pool, and of each owner in it. */
#include "node/admission/memory.h"

#include <stdatomic.h>

enum { CONNECTIONS_PERCENT = 20, CONNECTIONS_PERCENT_MAX = 60 };
enum { OWNER_SLOTS = 4096 }; /* owners in the same slot share one allowance */

/* The remaining fifth is for the storage engine, caches, password hashes and the allocator's overhead. */
static const struct {
    const char *name;
    unsigned percent;
} shares[MEMORY_POOLS] = {
    [MEMORY_CONNECTIONS] = {"connections", CONNECTIONS_PERCENT},
    [MEMORY_BUFFERS] = {"buffers", 15},
    [MEMORY_BODIES] = {"bodies", 10},
    [MEMORY_REQUESTS] = {"requests", 8},
    [MEMORY_RESPONSES] = {"responses", 10},
    [MEMORY_REPLICATION] = {"replication", 12},
    [MEMORY_PEERS] = {"peers", 5},
};

static atomic_size_t budget = SIZE_MAX / 2;
static struct {
    atomic_size_t used, owned[OWNER_SLOTS];
} pools[MEMORY_POOLS];

void memory_set_budget(size_t bytes)
{
    budget = bytes;
}

size_t memory_budget(void)
{
    return budget;
}

const char *memory_pool_name(enum memory_pool pool)
{
    return shares[pool].name;
}

/* Many idle connections are an ordinary load, so they may exceed their share. All other pools shrink in proportion.
 * What they leave of it goes to their buffers. */
size_t memory_pool_limit(enum memory_pool pool)
{
    size_t percent = budget / 100, most = CONNECTIONS_PERCENT_MAX * percent, share = CONNECTIONS_PERCENT * percent;
    if (pool == MEMORY_CONNECTIONS) {
        return most;
    }
    size_t used = memory_pool_used(MEMORY_CONNECTIONS);
    if (pool == MEMORY_BUFFERS && used < share) {
        return percent * shares[pool].percent + (share - used);
    }
    if (used > share) {
        percent = (budget - (used < most ? used : most)) / (100 - CONNECTIONS_PERCENT);
    }
    return percent * shares[pool].percent;
}

size_t memory_pool_used(enum memory_pool pool)
{
    return atomic_load_explicit(&pools[pool].used, memory_order_relaxed);
}

void memory_count(enum memory_pool pool, size_t before, size_t after)
{
    if (before != after) {
        atomic_fetch_add_explicit(&pools[pool].used, after - before, memory_order_relaxed);
    }
}

bool memory_is_short(enum memory_pool pool)
{
    return memory_pool_used(pool) > memory_pool_limit(pool) / 4 * 3;
}

bool memory_is_full(enum memory_pool pool)
{
    return memory_pool_used(pool) > memory_pool_limit(pool);
}

static atomic_size_t *owned_by(const struct memory_claim *claim)
{
    return &pools[claim->pool].owned[claim->owner % OWNER_SLOTS];
}

bool memory_claim_fits(const struct memory_claim *claim)
{
    if (claim->bytes == 0) {
        return true;
    }
    size_t used = memory_pool_used(claim->pool), owned = atomic_load_explicit(owned_by(claim), memory_order_relaxed);
    return used == 0 || (used + claim->bytes) + (owned + claim->bytes) <= memory_pool_limit(claim->pool);
}

void memory_claim_take(struct memory_claim *claim)
{
    if (claim->bytes > 0 && !claim->is_held) {
        claim->is_held = true;
        memory_count(claim->pool, 0, claim->bytes);
        atomic_fetch_add_explicit(owned_by(claim), claim->bytes, memory_order_relaxed);
    }
}

void memory_claim_release(struct memory_claim *claim)
{
    if (claim->is_held) {
        claim->is_held = false;
        memory_count(claim->pool, claim->bytes, 0);
        atomic_fetch_sub_explicit(owned_by(claim), claim->bytes, memory_order_relaxed);
    }
}
