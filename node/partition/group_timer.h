/* Ticks each Raft group when it has something to do, and with each slow tick unless it has just heard its leader. On
 * the partition's home worker. */
#ifndef BELFRY_PARTITION_GROUP_TIMER_H
#define BELFRY_PARTITION_GROUP_TIMER_H

#include "node/partition/partition.h"

/* Moves the timer to the next deadline. Call this at the end of each turn in which the partition is active. */
void group_timer_update(struct partition *partition);
/* Tells the group whether it should avoid leading, and whether its leader is out of reach. Each tick does so. Call this
 * also before the group gets a request to vote or to take over. */
void group_timer_refresh_inputs(struct partition *partition);
/* Lets all groups of the worker notice now which nodes are in reach. */
void group_timers_poll(struct node_worker *worker);
void group_timers_stop(struct node_worker *worker);

#endif
