/* Finds the delivery of a message whose receipt is not known. */
#ifndef BELFRY_ACTORS_QUEUE_DELIVERY_SEARCH_H
#define BELFRY_ACTORS_QUEUE_DELIVERY_SEARCH_H

#include "actors/queue/rows/delivery.h"

/* Opens it as delivery_open does. The search begins at `from`, if that is known. Errors: ERR_NOT_FOUND, also when it
 * has spent `budget` units. */
enum err delivery_search(struct queue *queue, const struct queue_group *group, uint64_t number,
                         struct delivery_ref from, uint64_t budget, struct delivery *out,
                         struct delivery_entry **out_entry) MUST_USE;

#endif
