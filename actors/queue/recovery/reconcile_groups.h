/* The groups of a topic after a restore has taken some of its partitions from an older backup. */
#ifndef BELFRY_ACTORS_QUEUE_RECONCILE_GROUPS_H
#define BELFRY_ACTORS_QUEUE_RECONCILE_GROUPS_H

#include "actors/queue/rows/topic.h"
#include "actors/shared/reconcile.h"

/* Gives all shards the groups of the surviving ones, with their newest settings. An older home gets versions above all
 * others, so its next change is not taken for a late copy. `source` is the partition whose settings count. */
enum err reconcile_groups(struct reconcile *r, const struct topic *topic, unsigned source) MUST_USE;

#endif
