/* What the reducers and tables of other kinds may use of the queue's lower layers. */
#ifndef BELFRY_ACTORS_QUEUE_FROM_REDUCERS_H
#define BELFRY_ACTORS_QUEUE_FROM_REDUCERS_H

#include "actors/queue/copies/copy.h"      /* the partition of a topic's shard */
#include "actors/queue/reducers/append.h"  /* stores a message */
#include "actors/queue/rows/topic_usage.h" /* the topic of a child row */

#endif
