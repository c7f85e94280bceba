/* Finds where the partitions of a topic disagree, as requests of releases before 0.5.0 could leave them. Both
 * `belfry verify --invariants` and the repair (align.h) use it. */
#ifndef BELFRY_ACTORS_QUEUE_MISMATCH_H
#define BELFRY_ACTORS_QUEUE_MISMATCH_H

#include "actors/queue/rows/group.h"
#include "actors/shared/cross_check.h"

/* In the order of their repair: a group that is completed makes messages unfinished, which then keep their limits. */
enum mismatch_type {
    /* shard_is_foreign, with unfinished messages. Nothing is repaired: a completed topic would show them to its owner.
     */
    MISMATCH_FOREIGN,
    MISMATCH_ORPHAN,  /* the home has no topic that includes the partition */
    MISMATCH_MISSING, /* the partition lacks the topic, or has an earlier one of that name */
    MISMATCH_GROUP,   /* one of the two lacks a group, or its last change */
    MISMATCH_SETTINGS,
    /* These are left to the operator. */
    MISMATCH_GROUP_LIMIT, /* there is no room to complete a group */
    MISMATCH_LIMITS,      /* shard_keep_limits */
    MISMATCH_NONE
};
struct mismatch {
    enum mismatch_type type;
    unsigned partition;
    struct bytes group; /* arena memory */
};

/* Finds the first one in that order. The home's row is compared with all shards, and another only with the home. */
enum err mismatch_find(struct cross_view *view, const struct cross_row *row, struct mismatch *out) MUST_USE;
void mismatch_describe(struct buf *out, struct bytes topic, const struct mismatch *mismatch);
extern const struct cross_check topic_cross_check;

/* Whether a group has a message to finish or a dead letter here; without groups, whether there is any message. */
enum err shard_has_unfinished(struct queue *shard, bool *out) MUST_USE;
/* Whether the shard is left of another account's topic, whose messages the home's owner must not get. */
bool shard_is_foreign(const struct queue *shard, const struct topic *home);
/* For a shard with unfinished messages: replaces each setting that could erase one by the shard's own. The settings
 * then have no version. */
void shard_keep_limits(const struct queue *shard, struct topic *settings);

#endif
