/* Tells consumers that a running job is cancelled. The job stays in flight, so it keeps its key and its part of
 * max_in_flight while its handler ends. Its mark (ROW_FLIGHT) gets a second byte, which an extension reports. Repair
 * forgets that byte. */
#ifndef BELFRY_ACTORS_QUEUE_INTERRUPT_H
#define BELFRY_ACTORS_QUEUE_INTERRUPT_H

#include "actors/queue/rows/delivery.h"

/* For all groups that have the message in flight. */
enum err interrupt_request(struct queue *queue, uint64_t number, const struct queue_message *message) MUST_USE;
enum err interrupt_is_requested(struct queue *queue, const struct queue_group *group,
                                const struct delivery_entry *entry, bool *out) MUST_USE;

#endif
