/* What the queue's commands add to an account's storage: the functions of their struct op_growth. */
#ifndef BELFRY_ACTORS_QUEUE_GROWTH_H
#define BELFRY_ACTORS_QUEUE_GROWTH_H

#include "actors/queue/queue.h"

/* Published messages count as in their long form. */
size_t publish_once_size(struct bytes item);
size_t publish_canonical_size(struct bytes item);
size_t publish_ordered_size(struct bytes item);
/* The bytes of results and progress. */
int64_t settle_growth(const void *in, size_t size);

/* Sets put->growth and the procedure's payer, for the settings that a request gives. `before` is NULL for a new topic.
 */
void put_topic_charge(struct procedure *p, struct put_topic *put, const struct topic *given,
                      const struct topic *before);
int64_t put_topic_growth(const void *in, size_t size);

#endif
