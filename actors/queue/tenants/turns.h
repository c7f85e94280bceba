/* Chooses the tenant that a group serves next: round robin within a priority (queue.md, "Tenants"). */
#ifndef BELFRY_ACTORS_QUEUE_TURNS_H
#define BELFRY_ACTORS_QUEUE_TURNS_H

#include "actors/queue/tenants/subqueue.h"

struct turn {
    uint64_t tenant; /* 0: there is no turn */
    int64_t load;    /* as in struct tenant_row */
    struct ticket ticket;
    struct offer offer;
};
/* The first turn of the tenants that a limit holds, or of the others. */
enum err turns_first(struct queue *queue, const struct queue_group *group, bool is_held, struct turn *out) MUST_USE;
/* The first turn that is not held, for a reader: it also considers some tenants that the group has not seen yet. */
enum err turns_peek(struct queue *queue, struct queue_group *group, struct turn *out) MUST_USE;
/* Whether the turn comes before this message without a tenant. */
enum err turn_precedes_plain(struct queue *queue, const struct queue_group *group, const struct turn *turn,
                             uint32_t priority, uint64_t number, bool *out) MUST_USE;
/* The load of the tenant of the message `number`, or of the messages without a tenant. */
enum err turn_load_of(struct queue *queue, struct queue_group *group, uint64_t number, int64_t *out) MUST_USE;
/* Sends a tenant to the back. With tenant 0, the messages without one. */
enum err turn_end(struct queue *queue, struct queue_group *group, uint64_t tenant, uint32_t priority) MUST_USE;

/* ---- catching up with new messages and new limits ---- */

bool turns_are_behind(const struct queue *queue, const struct queue_group *group);
/* Whether the first turn may be served although the group is behind. */
bool turn_is_due(const struct queue *queue, const struct queue_group *group, const struct turn *first);
/* Walks the subqueues with messages that the group has not seen. Keys go on with a number and a subqueue_id. */
struct walk turns_unseen(const struct queue *queue, const struct queue_group *group);
/* Catches up with one subqueue or tenant. */
enum err turns_catch_up(struct queue *queue, struct queue_group *group) MUST_USE;
/* TIME_CATCH_UP: one such step for each group that is behind. The time stays due until none is. */
enum err turns_catch_up_all(struct queue *queue) MUST_USE;
enum err turns_set_limits(struct queue *queue, struct queue_group *group, struct tenant_limits limits,
                          enum tenant_order order) MUST_USE;

#endif
