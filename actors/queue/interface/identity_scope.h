/* Scopes the digest of a dedup_id or unique_id. Keys and tenants are spread over partitions, which do not know each
 * other's ids. So in a topic with several, an id is one of its key and tenant, whether two share a partition or not. */
#ifndef BELFRY_ACTORS_QUEUE_IDENTITY_SCOPE_H
#define BELFRY_ACTORS_QUEUE_IDENTITY_SCOPE_H

#include "actors/queue/rows/message.h"

/* Changes the first 8 bytes; a second call undoes the first. The tenant's hash is doubled, so that an equal key does
 * not cancel it. */
static inline void identity_scope_toggle(uint8_t *digest, struct bytes key, struct bytes tenant)
{
    const uint64_t scope = queue_message_key_hash(key) ^ (2 * queue_message_key_hash(tenant));
    for (size_t i = 0; i < sizeof scope; i++) {
        digest[i] ^= (uint8_t)(scope >> 8 * i);
    }
}

#endif
