/* Why a group's backlog is not being delivered: `held_by` in the API, and belfry_queue_held. */
#ifndef BELFRY_ACTORS_QUEUE_HOLDS_H
#define BELFRY_ACTORS_QUEUE_HOLDS_H

#include "actors/queue/rows/group.h"

/* If several apply, the first is shown. */
enum hold {
    HOLD_PAUSED,
    HOLD_WEBHOOK_DISABLED,
    HOLD_WEBHOOK_PAUSED, /* only widening finds it */
    HOLD_WEBHOOK_BACKOFF,
    HOLD_MAX_IN_FLIGHT,
    HOLD_RATE_LIMIT,
    HOLD_TENANT_MAX_IN_FLIGHT,
    HOLD_TENANT_RATE_LIMIT,
    HOLD_TENANT_PAUSED,
    HOLD_NO_CONSUMER,
    HOLD_KEY,
    HOLD_NONE
};
extern const char *const hold_names[];

/* A group in one partition. */
struct hold_subject {
    const struct topic *topic;
    const struct topic_state *topic_state;
    const struct queue_group_state *state;
    struct bytes name;
};
enum err hold_find(struct rows *rows, struct hold_subject group, int64_t now_ms, enum hold *out) MUST_USE;
/* The same for one ready message of an open topic. */
enum err hold_of_message(struct queue *queue, struct queue_group *group, uint64_t tenant_hash, enum hold *out) MUST_USE;

/* A group in all partitions of its topic. */
struct hold_scope {
    const struct topic *topic;
    struct bytes name;
    bool is_parked;  /* the whole backlog in question */
    bool is_waiting; /* likewise: only a webhook's back-off holds such messages, by postponing them */
};
/* Corrects *hold of a backlog by what its own partition cannot know: the webhook is in the home, and the consumers may
 * work elsewhere. It does without the partitions that have no leader. */
enum err hold_widen(struct procedure *p, struct hold_scope group, enum hold *hold) MUST_USE;
/* The same from the partitions that this node holds. */
enum err hold_widen_locally(struct query_context *ctx, struct hold_scope group, enum hold *hold) MUST_USE;
/* The date at which the back-off of the group's webhook ends; 0 if there is none, or a probe is due. */
enum err hold_find_backoff_end(struct procedure *p, struct hold_scope group, int64_t *out) MUST_USE;

#endif
