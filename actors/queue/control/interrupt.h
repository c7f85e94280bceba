/* Tells consumers that a running job is cancelled. The job stays in flight, so it keeps its key and its part of
 * max_in_flight while its handler ends. Its mark (ROW_FLIGHT) gets a second byte, which an extension reports. Repair
 * forgets that byte.
 *
 * If the worker is dead, the owner can end that lease by the job's id. The message is erased by then, and with it the
 * row that leads from a delayed message's id to its number. So where the two differ, the id follows in the mark.
 * Since SURE_INTERRUPT_SINCE it always does, and so does the delivery.
 *
 * Invariant: a request first finds the job's delivery in each group, and is refused if a search exceeds its limit. So
 * after a 2xx, each worker that has the job learns of it. Before SURE_INTERRUPT_SINCE such a worker was missed. */
#ifndef BELFRY_ACTORS_QUEUE_INTERRUPT_H
#define BELFRY_ACTORS_QUEUE_INTERRUPT_H

#include "actors/queue/reducers/job_view.h"
#include "actors/queue/rows/delivery.h"

/* job_view_find with a search of the deliveries. Errors: ERR_NOT_FOUND; ERR_CONFLICT if they are too many. */
enum err interrupt_view_job(struct queue *queue, struct queue_group *group, uint64_t id, struct job_view *out) MUST_USE;
/* Only the numbers of `message` are read. */
enum err interrupt_in_group(struct queue *queue, struct queue_group *group, uint64_t number,
                            const struct queue_message *message, struct delivery_ref found) MUST_USE;
/* The same for all groups that have the message in flight. Errors: ERR_CONFLICT, before any write. */
enum err interrupt_request(struct queue *queue, uint64_t number, const struct queue_message *message) MUST_USE;
enum err interrupt_is_requested(struct queue *queue, const struct queue_group *group,
                                const struct delivery_entry *entry, bool *out) MUST_USE;
/* Ends the leases of a job that was interrupted and erased. Sets *has_ended if there was one. */
enum err interrupt_end_leases(struct queue *queue, uint64_t id, bool *has_ended) MUST_USE;

#endif
