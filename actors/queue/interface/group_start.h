/* A new group gets all messages that its topic still has, also those that other groups have finished. So a consumer
 * with a misspelt group would run them again. Invariant: it gets such a group only if it names a `start`. */
#ifndef BELFRY_ACTORS_QUEUE_GROUP_START_H
#define BELFRY_ACTORS_QUEUE_GROUP_START_H

#include "actors/queue/interface/topic_handle.h"

/* Where a missing group begins. The first two are group_starts. */
enum group_start { GROUP_START_OLDEST, GROUP_START_END, GROUP_START_UNNAMED };
extern const char *const group_starts[];

/* For GROUP_START_UNNAMED, after topic_read_shards. Errors: ERR_CONFLICT, with a detail that names the groups. */
enum err group_start_check(struct procedure *p, const struct topic_handle *handle, struct bytes group) MUST_USE;

#endif
