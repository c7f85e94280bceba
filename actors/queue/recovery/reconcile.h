/* Topics after a restore has taken some partitions from an older backup. */
#ifndef BELFRY_ACTORS_QUEUE_RECONCILE_H
#define BELFRY_ACTORS_QUEUE_RECONCILE_H

#include "actors/shared/reconcile.h"

/* Gives all shards of a topic its newest settings, creates the missing ones, and deletes those of deleted topics. It
 * deletes nothing in a surviving partition. */
enum err queue_reconcile(struct reconcile *r) MUST_USE;

#endif
