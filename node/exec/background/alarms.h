/* Runs alarms: work of the kinds that is due at a time (actors/kind.h). Only the leader of a partition does this.
 *
 * An alarm runs at most once in a fast tick, so that under load one run serves many commands. That is too slow for a
 * backlog. But a client's write waits for any command ahead of it, even a small one, so the median write is only fast
 * if most of the time there is none. Therefore backlogs (alarm_in.more) are worked off together, without a pause, in
 * the first SLICE_MS of each PERIOD_MS. These runs use up the period's ticks, large ones several (struct alarm_report).
 * After the slice an alarm runs only in the ticks that it has left, so a slow disk gets a tick's work in each tick.
 *
 * An alarm never pauses while the node applies nothing else. A failed run always waits. */
#ifndef BELFRY_ALARMS_H
#define BELFRY_ALARMS_H

#include "node/core/module.h"

struct alarms; /* of one partition; opaque */

void alarms_free(struct alarms *alarms);

extern struct module alarms_module;

/* The time or the date may have jumped, so alarms may be due before their timers. Any thread. */
void alarms_reschedule(const struct node *node);
/* Any thread. */
unsigned alarms_running(const struct node *node);

#endif
