/* What enum receive_option adds to a receive. */
#ifndef BELFRY_ACTORS_QUEUE_RECEIVE_OPTIONS_H
#define BELFRY_ACTORS_QUEUE_RECEIVE_OPTIONS_H

#include "actors/queue/queue.h"

struct delivery_terms receive_terms(const struct queue *queue, const struct queue_group *group, unsigned options);
/* Whether a ready message with so many attempts dies instead of being delivered. */
bool receive_buries(const struct queue *queue, const struct queue_group *group, unsigned options,
                    const struct queue_message *message, uint32_t attempts);

/* Of one receive. */
struct follower_search {
    uint64_t looked; /* toward LIMIT_KEY_BATCH_LOOKS */
    uint64_t budget_start;
};
/* Finds the message that follows `last` in its key, and leaves it parked; *out is 0 if there is none within reach. The
 * group must take all messages in between. */
enum err receive_find_follower(struct queue *queue, struct queue_group *group, const struct delivery_entry *last,
                               struct follower_search *search, uint64_t *out) MUST_USE;

/* RECEIVE_REPEATABLE: renews the delivery that ask->consumer holds, and sets *out to it. If that can no longer be
 * repeated, *ask becomes an ordinary receive. */
enum err receive_repeat(struct queue *queue, struct queue_group *group, struct receive_ask *ask,
                        struct received *out) MUST_USE;

#endif
