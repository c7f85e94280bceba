/* What publish.c offers to publishes with an Idempotency-Key (publish_key.c), beside publish_messages. */
#ifndef BELFRY_ACTORS_QUEUE_REDUCERS_PUBLISH_H
#define BELFRY_ACTORS_QUEUE_REDUCERS_PUBLISH_H

#include "actors/queue/queue.h"

/* Stores a row that expires with the topic's deduplication window. `whole` begins with a struct dedup_row of `at`. */
enum err publish_keep_dedup_row(struct queue *queue, struct bytes key, int64_t at, struct bytes whole) MUST_USE;
/* Whether the command only goes on making room for its item, which it lacks. */
bool publish_is_room_step(const struct queue *queue, struct bytes item);

#endif
