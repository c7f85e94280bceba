/* Workers go on with their jobs through a seek, so their leases still count toward max_in_flight. The new group gets
 * copies of the deliveries, with numbers that no message has. They end like the leases of erased messages. */
#ifndef BELFRY_ACTORS_QUEUE_SEEK_LEASES_H
#define BELFRY_ACTORS_QUEUE_SEEK_LEASES_H

#include "actors/queue/rows/delivery.h"

#define SEEK_LEASE (1ULL << 62) /* in the number of such an entry */

/* Copies as many as the command's budget allows. */
enum err seek_leases_inherit(struct queue *queue, struct queue_group *group, struct queue_group *old) MUST_USE;

#endif
