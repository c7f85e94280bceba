/* What publish.c offers to publishes with an Idempotency-Key (publish_key.c), beside publish_messages. */
#ifndef BELFRY_ACTORS_QUEUE_REDUCERS_PUBLISH_H
#define BELFRY_ACTORS_QUEUE_REDUCERS_PUBLISH_H

#include "actors/queue/queue.h"

/* Whether the command only goes on making room for its item, which it lacks. */
bool publish_is_room_step(const struct queue *queue, struct bytes item);

#endif
