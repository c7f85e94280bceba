/* The digest of a publish's decoded messages, which tells a retry from another request with its Idempotency-Key. */
#ifndef BELFRY_ACTORS_QUEUE_PUBLISH_DIGEST_H
#define BELFRY_ACTORS_QUEUE_PUBLISH_DIGEST_H

#include "actors/queue/interface/operations.h"

/* Topics store these results, so they must be the same in every release. */

/* Adds the next message with XXH3. *hash starts as the key's digest, which seeds it: a backend publishes its users'
 * text, and they do not know its keys. */
void publish_hash_add(struct digest *hash, const struct queue_message_in *message);

/* The two BLAKE2b digests by which rows from before HASHED_PUBLISH_SINCE know a request. The second adds the next
 * message, and starts as zeros. */
struct digest publish_digest_of_request(const struct publish_key *key, struct id account);
void publish_digest_add(struct digest *digest, const struct queue_message_in *message);

#endif
