/* Deleting and seeking a consumer group. client.h declares the steps. */
#ifndef BELFRY_ACTORS_QUEUE_GROUP_PROCEDURE_H
#define BELFRY_ACTORS_QUEUE_GROUP_PROCEDURE_H

#include "actors/kind.h"

/* For op.take_idempotency_key. */
void seek_take_key(void *in, const struct idempotency_key *key);

#endif
