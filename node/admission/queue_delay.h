/* Decides when a queue refuses new work, by waiting time instead of length.
 *
 * As in CoDel (RFC 8289), a queue stands if its delay has stayed high for an interval: both are twice the target
 * here. It also stands as soon as it is served steadily and still grows so fast that new work would wait longer than
 * the interval. A burst or a failover causes neither. A standing queue accepts only what it can serve within the
 * target, by its recent rate. Unlike CoDel it refuses at the entrance, where that costs least. Not thread-safe. */
#ifndef BELFRY_ADMISSION_QUEUE_DELAY_H
#define BELFRY_ADMISSION_QUEUE_DELAY_H

#include <stdatomic.h>

#include "node/base/check.h"

enum { QUEUE_TARGET_MS = 400 };

/* The queues of a node. The first ones are the lanes of each worker (admission.h). */
enum queue_kind {
    QUEUE_OF_ACKS,
    QUEUE_OF_READS,
    QUEUE_OF_WRITES,
    QUEUE_OF_UPLOADS,
    QUEUE_OF_DOWNLOADS,
    QUEUE_OF_QUERIES,
    QUEUE_OF_HASHES,
    QUEUE_KINDS
};

struct queue_delay {
    enum queue_kind kind;
    int64_t above_since_ms; /* 0: the last delay was not high */
    int64_t stands_until_ms;
    int64_t served_ms;
    struct {
        int64_t since_ms;
        uint64_t served, cost; /* since then; that waited then */
        bool has_grown;        /* in the sample before */
    } steady;                  /* service without a pause, from a queue that was never empty */
    int64_t period_ms;         /* the start of the present period, which is as long as the target */
    uint64_t served, served_before;
};

/* For all queues of the process; any thread. */
void queue_set_target_ms(int64_t target_ms);
int64_t queue_target_ms(void);

/* Work of this cost leaves the queue to be served, and cost_left stays. The oldest has waited delay_ms. */
void queue_delay_served(struct queue_delay *delay, unsigned cost, uint64_t cost_left, int64_t delay_ms, int64_t now_ms);
bool queue_delay_stands(const struct queue_delay *delay, int64_t now_ms);
/* Whether to refuse work that would wait behind this much. Counts the refusal. */
bool queue_delay_refuses(struct queue_delay *delay, uint64_t cost_ahead, int64_t now_ms);

/* Of all queues of a kind, for metrics. */
struct queue_stats {
    const char *name;
    atomic_int_fast64_t waiting;
    atomic_int_fast64_t delay_ms; /* when work was last served */
    atomic_uint_fast64_t refused;
    atomic_uint_fast64_t isolated; /* work that has moved to a bulkhead (admission.h) */
};
struct queue_stats *queue_stats_of(enum queue_kind kind);
void queue_count_refusal(enum queue_kind kind);
void queue_count_isolated(enum queue_kind kind);
void queue_count_waiting(enum queue_kind kind, int change);

#endif
