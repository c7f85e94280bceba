/* Keeps messages that always fail from starving the others.
 *
 * Ready messages sort by their numbers, so one that returns precedes all new ones, and a single consumer may get
 * nothing else. After enough attempts it therefore gets a retry position: it sorts as if it were published at the
 * moment at which it is ready again. It keeps its priority, its tenant and its key.
 *
 * Invariant: between two deliveries of such a message, the group gets every deliverable message of that priority and
 * tenant that was waiting when it returned. Later messages do not overtake it. */
#ifndef BELFRY_ACTORS_QUEUE_RETRY_ORDER_H
#define BELFRY_ACTORS_QUEUE_RETRY_ORDER_H

#include "actors/queue/rows/delivery.h"

/* Whether a message that returns from flight gets PENDING_GOES_LAST. */
bool retry_goes_last(const struct queue *queue, const struct queue_group *group, const struct taken *taken,
                     int64_t max_attempts);
/* For a message that is about to be ready: sets its position, if it has that flag. */
void retry_set_position(const struct queue *queue, struct pending *pending);
/* Lets a ready message wait for at least wait_ms, without a delivery (receive_ask.retry_wait_ms). */
enum err retry_postpone(struct queue *queue, struct queue_group *group, uint64_t number, struct pending pending,
                        int64_t wait_ms) MUST_USE;

#endif
