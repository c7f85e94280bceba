/* Runs alarms: work of the kinds that is due at a time (actors/kind.h). Only the leader of a partition does this.
 *
 * An alarm runs at most once in a fast tick, so that under load one run serves many commands. That is too slow for a
 * backlog, but running without a pause would put a background command ahead of every client's write. So a run that
 * reports a backlog (alarm_in.more) is followed immediately only if it ends within SLICE_MS of its fast tick, or while
 * the node applies nothing else. All alarms use the same slice, so the rest of the interval belongs to clients. A
 * failed run always waits. */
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
