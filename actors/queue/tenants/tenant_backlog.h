/* Bounds each tenant's backlog, so that one tenant cannot fill a topic for all.
 *
 * A tenant's backlog in a group is what the group has not finished, and the tenant's delayed messages. Without groups
 * it is all that the tenant has published. Invariant: no publish takes a backlog above the bound in any group, which is
 * the tenant's max_backlog there, or else the topic's tenant_max_backlog. */
#ifndef BELFRY_ACTORS_QUEUE_TENANT_BACKLOG_H
#define BELFRY_ACTORS_QUEUE_TENANT_BACKLOG_H

#include "actors/queue/rows/group.h"

static inline bool tenant_backlog_may_be_bounded(const struct queue *queue, const struct queue_message *message)
{
    return message->tenant_hash != 0 && (queue->topic.tenant_max_backlog > 0 || queue->state.has_tenant_bounds != 0);
}

/* How many more messages each tenant of one request may add. To begin, set `len` to 0. */
struct tenant_allowances {
    size_t len;
    uint64_t budget_start;
    struct tenant_allowance {
        uint64_t tenant;
        int64_t left, max;
        const struct queue_group *group; /* that allows the fewest; NULL: the topic has none */
    } list[LIMIT_BATCH];
};
/* Counts a message that the request will store. It writes no row. Errors: ERR_TOPIC_FULL, or ERR_LIMIT_REACHED for too
 * many tenants; both with queue->refusal. */
enum err tenant_backlog_admit(struct queue *queue, struct tenant_allowances *allowances,
                              const struct queue_message *message) MUST_USE;
/* Finds one tenant's allowance, for a caller that does not have the messages. Errors: ERR_LIMIT_REACHED, as above. */
enum err tenant_allowance_find(struct queue *queue, struct tenant_allowances *allowances, uint64_t tenant,
                               struct tenant_allowance **out) MUST_USE;

/* A delayed message is in no group yet, so it is counted apart, if tenant_backlog_may_be_bounded. */
enum err tenant_delayed_add(struct queue *queue, const struct queue_message *message) MUST_USE;
enum err tenant_delayed_remove(struct queue *queue, uint64_t tenant, uint64_t id) MUST_USE;
/* Errors: ERR_CORRUPT, ERR_NOT_FOUND. */
enum err tenant_delayed_check(struct queue *queue) MUST_USE;

#endif
