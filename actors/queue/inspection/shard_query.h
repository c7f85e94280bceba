/* A query about one group in one partition, which runs on a node that holds that partition. */
#ifndef BELFRY_ACTORS_QUEUE_SHARD_QUERY_H
#define BELFRY_ACTORS_QUEUE_SHARD_QUERY_H

#include "actors/queue/procedures/client.h"

struct shard_query {
    struct fieldset set;
    struct bytes topic, group;
    int64_t partition;
    int64_t state, from, limit; /* of a list of jobs */
    struct bytes tenant;        /* the same */
};
extern const struct field shard_query_fields[];
#define SHARD_QUERY_SET(query, member, value) FIELD_SET(shard_query_fields, query, struct shard_query, member, value)

struct shard_page {
    struct fieldset set;
    struct bytes items; /* as field_objects_add writes them */
    int64_t next;       /* 0: there are no more */
    bool has_group;
};
extern const struct field shard_page_fields[];

/* For a procedure whose input begins like struct queue_group_in: asks the shard at hand. */
void shard_query_send(struct procedure *p, enum queue_op op, struct shard_query query);
/* In the next step. */
enum err shard_query_take(struct procedure *p, struct shard_page *out) MUST_USE;

/* ---- for the query ---- */

enum err shard_query_address(const struct caller *caller, const void *in, struct arena *arena, unsigned partitions,
                             struct address *out);
struct shard_group {
    struct command_context ctx; /* only to read */
    struct queue queue;
    struct queue_group *group; /* NULL: it has not received from this shard yet */
};
enum err shard_query_open(struct query_context *ctx, const struct shard_query *in, struct shard_group *out) MUST_USE;
void shard_query_reply(struct reply *reply, const struct shard_group *shard, struct bytes items, uint64_t next);

#endif
