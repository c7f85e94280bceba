/* Divides a group's limit among the partitions of its topic (queue.md, "Limits"). */
#ifndef BELFRY_ACTORS_QUEUE_SHARES_H
#define BELFRY_ACTORS_QUEUE_SHARES_H

#include "node/base/bytes.h"

struct share_claim {
    uint64_t share;   /* that the partition has confirmed */
    uint64_t used;    /* at any time since then */
    uint64_t backlog; /* messages that it could deliver */
    uint64_t next;    /* the result */
};

/* Sets each `next` one step closer to a max-min fair division. A share rises only by what no partition can be using
 * under either its old or its new share, so the new ones may take effect in any order. What does not divide evenly
 * goes to the partitions from `turn` on. Returns whether a partition is left with less than it could use. */
bool shares_divide(struct share_claim *claims, size_t len, uint64_t limit, unsigned turn);

#endif
