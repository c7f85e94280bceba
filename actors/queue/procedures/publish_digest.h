/* The digest of a publish's decoded messages, which tells a retry from another request with its Idempotency-Key. */
#ifndef BELFRY_ACTORS_QUEUE_PUBLISH_DIGEST_H
#define BELFRY_ACTORS_QUEUE_PUBLISH_DIGEST_H

#include "actors/queue/interface/operations.h"

/* Adds the next message. *digest starts as zeros. Topics store the result, so it must be the same in every release. */
void publish_digest_add(struct digest *digest, const struct queue_message_in *message, bool is_raw);

#endif
