/* A group that postpones a job renews its retention, which then counts from the end of the delay. The job's note holds
 * the new end. It gets a time only once the message has outlived the topic's own retention. A topic without a
 * named retention needs none of this, and writes no such note. */
#ifndef BELFRY_ACTORS_QUEUE_RENEWAL_H
#define BELFRY_ACTORS_QUEUE_RENEWAL_H

#include "actors/queue/rows/group.h"

/* Whether the message has outlived the topic's own retention. */
bool renewal_is_needed(const struct queue *queue, uint64_t number);
/* The message is about to wait for so long. Call renewal_review when it is pending. */
enum err renewal_start(struct queue *queue, struct queue_group *group, uint64_t number, int64_t delay_ms) MUST_USE;
/* Erases a message that has outlived the retention, unless it is still running, renewed or dead somewhere. */
enum err renewal_review(struct queue *queue, uint64_t number) MUST_USE;
/* The topic's retention has reached the message: renews it if it is waiting. */
enum err renewal_cover_wait(struct queue *queue, struct queue_group *group, uint64_t number) MUST_USE;
/* Whether the message may be a successor (successor.h). A receive does not skip such a message for its age. */
bool renewal_may_be_successor(const struct queue *queue, const struct queue_message *message);
/* Renews a successor whose retention has ended while it waits for its key, and once more after that wait. */
enum err renewal_cover_successor(struct queue *queue, struct queue_group *group, uint64_t number,
                                 const struct queue_message *message) MUST_USE;
/* Whether a pending message is still retained. If so, it is reviewed when that ends. */
enum err renewal_keeps(struct queue *queue, const struct queue_group *group, uint64_t number, bool *out) MUST_USE;

#endif
