/* The last hour of each consumer group. Every node samples the partitions that it holds, once a minute
 * (node/admin/group_sampler.c), into a fixed table in memory. It is a diagnostic: no reducer may read it. */
#ifndef BELFRY_ACTORS_QUEUE_GROUP_SAMPLES_H
#define BELFRY_ACTORS_QUEUE_GROUP_SAMPLES_H

#include "actors/context.h"

enum { GROUP_SAMPLE_MS = 60000, GROUP_SAMPLES = 60 };

/* ---- history_table.c; any thread ---- */

struct series_key {
    uint64_t tid;
    uint32_t gid, partition;
};
struct group_sample {
    uint32_t minute; /* of now_ms; 0: there is no sample */
    uint32_t depth;
    uint32_t acked, failed; /* in the minute before */
};
struct group_totals {
    uint64_t depth, acked, failed;
};
/* If the table has no room, a busier group replaces a quieter one. */
void history_table_put(struct series_key key, uint32_t minute, struct group_totals totals, bool is_active);
/* Indexed by minute % GROUP_SAMPLES. Some may be older than an hour. */
void history_table_get(struct series_key key, struct group_sample out[GROUP_SAMPLES]);

/* ---- history.c ---- */

enum err group_history_sample(struct query_context *ctx, unsigned partition) MUST_USE;

#endif
