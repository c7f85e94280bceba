/* GET …/jobs: a group's jobs in one state. */
#ifndef BELFRY_ACTORS_QUEUE_JOB_LIST_H
#define BELFRY_ACTORS_QUEUE_JOB_LIST_H

#include "actors/queue/inspection/shard_query.h"

struct job_list_in {
    struct fieldset set;
    struct bytes topic, group, cursor, tenant;
    int state;
    int64_t limit;
};
struct job_list_state {
    struct client client;
    bool is_empty[ID_PARTITION_MAX + 1]; /* by shard */
};
extern const struct field job_list_in_fields[];
extern const struct step job_list_steps[];
enum err job_list_query(struct query_context *ctx, const void *in, struct reply *reply);

#endif
