/* Runs alarms: work of the kinds that is due at a time (actors/kind.h). Only the leader of a partition does this. */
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
