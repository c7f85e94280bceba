/* A topic with several partitions has a copy of its settings and groups in each.
 *
 * If a procedure wrote these one after another, two requests could reach them in different orders, and one that is cut
 * short would leave them different for good. So only the topic's home decides. Its reducer gives the change a version,
 * and stores it as a follow-up for each other partition (actors/shared/follow_up.h).
 *
 * Invariant: every partition applies the home's changes in the home's order. Once the home has no follow-ups left, all
 * have the same settings and groups. Since TOPIC_VERSIONS_SINCE. */
#ifndef BELFRY_ACTORS_QUEUE_COPY_H
#define BELFRY_ACTORS_QUEUE_COPY_H

#include "actors/queue/rows/group.h"

/* In logs: add at the end. Each names its record. */
enum copy_type {
    COPY_SETTINGS,        /* struct topic */
    COPY_ALIGNMENT,       /* the same, but it erases no unfinished message (mismatch.h) */
    COPY_DELETION,        /* none */
    COPY_ORPHAN_DELETION, /* none; ignored if the partition has unfinished messages */
    COPY_GROUP,           /* struct control_ask */
    COPY_GROUP_ACTION,    /* struct queue_group_ask: a deletion, a seek, or a tube's pause */
    COPY_PURGE            /* struct purge_request */
};

/* DO_COPY. It checks no permission, because the home has. */
struct topic_copy {
    struct fieldset set;
    int64_t type;
    struct bytes record;
};
extern const struct field topic_copy_fields[];
enum err topic_copy_reduce(struct command_context *ctx, const void *in, struct reply *reply);

bool topic_has_copies(const struct topic *topic, unsigned known);
/* Whether the command runs at the home of such a topic. */
bool topic_sends_copies(const struct command_context *ctx, const struct topic *topic);

static inline unsigned shard_partition(unsigned home, unsigned shard, unsigned partitions)
{
    return (home - 1 + shard) % partitions + 1;
}

static inline unsigned partition_shard(unsigned home, unsigned partition, unsigned partitions)
{
    return (partition + partitions - home) % partitions;
}

/* At the home: stores the follow-up for one shard. `fields` is NULL if the type has no record. */
enum err copy_send(struct command_context *ctx, struct bytes name, unsigned shard, enum copy_type type,
                   const struct field *fields, const void *record) MUST_USE;
/* The same for all other shards, if topic_sends_copies. */
enum err copy_send_all(struct command_context *ctx, const struct topic *topic, enum copy_type type,
                       const struct field *fields, const void *record) MUST_USE;
/* For struct kind.forget, which each partition runs by itself. A copy that is under way may still name the account, so
 * the home sends another. That counts toward *erased, up to the limit. */
enum err copy_send_forgotten(struct command_context *ctx, const struct topic *topic, unsigned limit,
                             unsigned *erased) MUST_USE;

#endif
