/* Bounds the CPU time that a worker spends on refusals.
 *
 * A refusal costs over a third as much as a small write, mostly in the kernel. So at a few times its capacity a node
 * would do nothing but refuse. When refusals exceed their rate, the worker is flooded: it closes the connections that
 * it refuses, and accepts new ones only at a trickle while it has enough work. The rest of the excess stays outside,
 * and costs nothing.
 *
 * Clients that stay outside time out, which is worse for them than a refusal. Where a request costs much more than its
 * refusal, keeping them outside gains little goodput, so such refusals have a higher rate. */
#ifndef BELFRY_ADMISSION_FLOOD_H
#define BELFRY_ADMISSION_FLOOD_H

#include "node/base/check.h"

enum refused_work { REFUSED_CHEAP_WORK, REFUSED_COSTLY_WORK };

struct flood {
    int64_t repaid_us; /* when the refusals so far are paid for */
    int64_t refused_ms, flooded_until_ms;
};

/* The CPU time that each worker may use, in thousandths of a core. Any thread. */
void flood_set_worker_millicores(unsigned millicores);
bool flood_worker_has_whole_core(void);
/* Counts a refusal. Returns whether to close its connection. */
bool flood_count_refusal(struct flood *flood, enum refused_work work, int64_t now_ms);
/* Counts a connection that a swamped worker has accepted (admission_is_swamped) like a refusal. Refusals begin only
 * when a queue stands. Until then a throttled worker would spend its quota on accepting clients that it cannot serve
 * before their timeout. */
void flood_count_surplus_connection(struct flood *flood, int64_t now_ms);
/* A connection waits. is_busy: the open ones bring enough work. */
bool flood_may_accept(struct flood *flood, bool is_busy, int64_t now_ms);

#endif
