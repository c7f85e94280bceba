/* GET …/history: the samples of a group, added up over its topic's partitions. */
#ifndef BELFRY_ACTORS_QUEUE_HISTORY_H
#define BELFRY_ACTORS_QUEUE_HISTORY_H

#include "actors/queue/inspection/group_samples.h"
#include "actors/queue/inspection/shard_query.h"

struct group_history_state {
    struct client client;
    int64_t first_minute;
    struct group_totals sums[GROUP_SAMPLES];
    unsigned shards, sampled[GROUP_SAMPLES]; /* that have the group; that have this sample */
};
extern const struct field group_history_fields[];
extern const struct step group_history_steps[];
enum err group_history_query(struct query_context *ctx, const void *in, struct reply *reply);

#endif
