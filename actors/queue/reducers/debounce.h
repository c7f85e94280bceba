/* Bounds a debounce. Each replacement of a unique message brings its own delay (successor.h), so steady triggers would
 * postpone the job for ever. A replacement with max_delay_ms inherits `published_at` from the message that it replaces,
 * and is available no later than that long after it. Once a group has started the job, the next trigger is a new
 * message, with a new `published_at`. */
#ifndef BELFRY_ACTORS_QUEUE_DEBOUNCE_H
#define BELFRY_ACTORS_QUEUE_DEBOUNCE_H

#include "actors/queue/rows/group.h"

/* Shortens the delay of a message that is about to be stored. Its id is that of the message it replaces, or 0. */
enum err debounce_bound(struct queue *queue, struct queue_message *message, int64_t *delay_ms) MUST_USE;

#endif
