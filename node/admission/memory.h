/* The memory budget of the process. It is divided into pools, in the order in which a request needs them. A stage never
 * waits for memory that an earlier stage holds, so the budget cannot deadlock, and clients cannot use up what
 * replication needs. For any thread; checks and claims are not atomic together, so each worker may exceed a pool by one
 * claim. Until memory_set_budget everything fits. */
#ifndef BELFRY_ADMISSION_MEMORY_H
#define BELFRY_ADMISSION_MEMORY_H

#include "node/base/check.h"

enum memory_pool {
    MEMORY_CONNECTIONS, /* the fixed cost of connections and of unanswered requests */
    MEMORY_BUFFERS,     /* input and output without a claim: small messages, streams, WebSockets */
    MEMORY_BODIES,      /* large request bodies, from before their first byte until their response */
    MEMORY_REQUESTS,    /* the decoded copies of the bodies of running requests */
    MEMORY_RESPONSES,   /* large responses and downloads, until the client has taken them */
    MEMORY_REPLICATION, /* commands in mailboxes or on their way to a leader; entries that are not applied yet */
    MEMORY_PEERS,       /* output that another node has not taken yet */
    MEMORY_POOLS
};

/* Bodies and responses up to this size need no claim. */
enum { MEMORY_SMALL_BYTES = 32 << 10 };
enum { MEMORY_MIB_MIN = 64 };

void memory_set_budget(size_t bytes);
size_t memory_budget(void);
const char *memory_pool_name(enum memory_pool pool);
size_t memory_pool_limit(enum memory_pool pool);
size_t memory_pool_used(enum memory_pool pool);

/* Records that something that had `before` bytes has `after` now. */
void memory_count(enum memory_pool pool, size_t before, size_t after);
/* Three quarters are used: the time to refuse new work. The rest is for work that has begun. */
bool memory_is_short(enum memory_pool pool);
bool memory_is_full(enum memory_pool pool);

/* Memory that counts against an owner: a hash of an account, or of a client's address. */
struct memory_claim {
    uint32_t bytes;
    uint16_t owner;
    uint8_t pool;
    bool is_held;
};

static inline struct memory_claim memory_claim_of(enum memory_pool pool, uint64_t owner, size_t bytes)
{
    return (struct memory_claim){.bytes = (uint32_t)bytes, .owner = (uint16_t)owner, .pool = (uint8_t)pool};
}

/* An owner may hold as much as it leaves free (dynamic thresholds, as in the shared buffer of a switch). So one owner
 * gets half of a pool, and a new one finds room beside slow ones. Anything fits in an empty pool. */
bool memory_claim_fits(const struct memory_claim *claim);
/* Takes the memory, whether it fits or not. */
void memory_claim_take(struct memory_claim *claim);
/* Does nothing if the claim is not held. */
void memory_claim_release(struct memory_claim *claim);

#endif
