/* The regular work of a worker. An idle worker wakes only for its slow tick, every 100 ms, and for heartbeats.
 *
 * Work with a known deadline has a timer: each Raft group (node/partition/group_timer.h), and each partition's earliest
 * alarm. Work that polls, such as a forwarded command that may need a resend, gets a fast tick every 10 ms, but only
 * while it exists: the end of each turn checks that. The slow tick includes a fast one, and these timers
 * fire with it too. So a change that nobody announces is still noticed, only later. */
#ifndef BELFRY_TICKS_H
#define BELFRY_TICKS_H

#include "node/core/node.h"

void ticks_start(struct node_worker *worker);
/* Sets or clears the fast tick. Call this last in each turn. */
void ticks_turn_end(struct node_worker *worker);
/* Also runs the modules' `ticks_ended`. */
void ticks_stop(struct node_worker *worker);

#endif
