/* Notices an alarm or background job that fails again and again: it logs "background work keeps failing", and counts
 * the work in a gauge. The errors of an outage do not count, because they have alerts of their own. */
#ifndef BELFRY_FAILURE_STREAKS_H
#define BELFRY_FAILURE_STREAKS_H

#include "node/core/module.h"

/* Belongs to the worker that runs the work. Zeroed: no failure. Times are on the boot clock. */
struct failure_streak {
    int64_t failures, first_ms, last_ms, quiet_until_ms;
    bool is_persistent; /* the gauge counts it */
};

struct background_work {
    const char *kind, *name;
    unsigned partition;
};

void failure_streak_add(struct node *node, struct failure_streak *streak, struct background_work work, enum err err);
/* The work has succeeded, is gone, or is another node's now. */
void failure_streak_end(struct node *node, struct failure_streak *streak);
/* Ends the streak if its last failure is some seconds old. */
void failure_streak_expire(struct node *node, struct failure_streak *streak);

extern struct module failure_streaks_module;

#endif
