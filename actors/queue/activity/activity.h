/* What a group's row says about its consumers, and the sum of that over several partitions. */
#ifndef BELFRY_ACTORS_QUEUE_ACTIVITY_H
#define BELFRY_ACTORS_QUEUE_ACTIVITY_H

#include "actors/queue/rows/group.h"

struct group_activity {
    struct fieldset set;
    int64_t name_hash; /* in a survey. Groups with the same hash count as one, which only keeps messages longer */
    int64_t active_at;
    bool has_received;
};

static inline bool group_has_received(const struct queue_group_state *state)
{
    return state->delivered > 0 || state->receipts_from != 0; /* the second outlasts a seek */
}
/* Since when the group could have got messages. A rate limit keeps it waiting for up to a window. */
int64_t group_quiet_since(const struct queue_group_state *state, unsigned known);
/* Adds one partition. A group that has a message in flight is active now. */
void group_activity_add(struct group_activity *sum, const struct queue_group_state *state, int64_t now_ms);

#endif
