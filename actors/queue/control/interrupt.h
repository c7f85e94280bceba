/* Tells consumers that a running job is cancelled. The job stays in flight, so it keeps its key and its part of
 * max_in_flight while its handler ends. Its mark (ROW_FLIGHT) gets a second byte, which an extension reports. Repair
 * forgets that byte.
 *
 * If the worker is dead, the owner can end that lease by the job's id. The message is erased by then, and with it the
 * row that leads from a delayed message's id to its number. So where the two differ, the id follows in the mark. */
#ifndef BELFRY_ACTORS_QUEUE_INTERRUPT_H
#define BELFRY_ACTORS_QUEUE_INTERRUPT_H

#include "actors/queue/rows/delivery.h"

/* For all groups that have the message in flight. */
enum err interrupt_request(struct queue *queue, uint64_t number, const struct queue_message *message) MUST_USE;
enum err interrupt_is_requested(struct queue *queue, const struct queue_group *group,
                                const struct delivery_entry *entry, bool *out) MUST_USE;
/* Ends the leases of a job that was interrupted and erased. Sets *has_ended if there was one. */
enum err interrupt_end_leases(struct queue *queue, uint64_t id, bool *has_ended) MUST_USE;

#endif
