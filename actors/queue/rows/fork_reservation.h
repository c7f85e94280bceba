/* Room that a fork has reserved for its children, from their admission (forks/admission.h) until their arrival.
 *
 * Without it, concurrent forks and publishes would all be given the same room. Invariant: whatever checks a limit
 * counts the reservations as if their children had arrived. One that nobody uses or withdraws expires. Since
 * FORK_PROGRESS_SINCE. */
#ifndef BELFRY_ACTORS_QUEUE_FORK_RESERVATION_H
#define BELFRY_ACTORS_QUEUE_FORK_RESERVATION_H

#include "actors/queue/rows/group.h"

/* ROW_FORK_RESERVATION. */
struct fork_reservation {
    struct fieldset set;
    int64_t count, bytes;
    int64_t tenant, tenant_count; /* the hash of the children's tenant, and how many have it; 0: none */
    int64_t until;
};
extern const struct field fork_reservation_fields[];

/* The key of a job's reservations. It is never 0. */
int64_t fork_reservation_id(struct bytes topic, unsigned partition, uint32_t gid, uint64_t number);

struct reserved_room {
    int64_t forks, count, bytes;
};
static inline bool fork_reservations_may_exist(const struct queue *queue)
{
    return queue->state.reserved_until > queue->ctx->now_ms;
}
/* Adds up the reservations of one tenant, or with 0 all. */
enum err fork_reservations_sum(struct queue *queue, uint64_t tenant, struct reserved_room *out) MUST_USE;

/* Sets `until` itself. */
enum err fork_reservation_put(struct queue *queue, int64_t id, struct fork_reservation reservation) MUST_USE;
/* Gives back the room of `count` children, if the job has any. Also erases the reservations that have expired. */
enum err fork_reservation_release(struct queue *queue, int64_t id, int64_t count) MUST_USE;

#endif
