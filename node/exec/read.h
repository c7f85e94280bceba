/* Finds out how new the state must be for a read. The read must see everything that was committed in its partitions
 * when it began (docs/internals/reads.md). */
#ifndef BELFRY_READ_H
#define BELFRY_READ_H

#include "node/core/node.h"

/* For one partition. */
struct read_point {
    uint64_t ask; /* 0: this node leads, and `index` is what was committed; else number of the question to the leader */
    uint64_t index;
    uint64_t term; /* the term in which this node took `index`; it is not good for another term */
    bool skipped;
};

struct read {
    /* Set before read_begin. */
    unsigned first, last; /* the partitions */
    uint64_t index;       /* the read needs only this entry of the first partition; 0: it must be fresh */
    bool skips;           /* the result: it has skipped a partition */
    /* For read.c only. */
    int64_t began_ns;
    struct read_point one, *points, *many; /* `many` is arena memory for all partitions */
};

/* Finds out what the read must see. Returns true if this node has applied that much already; then the newest snapshot
 * shows it. */
bool read_begin(struct read *read, struct node_worker *worker, struct arena *arena);
/* Whether this node has applied it by now. */
bool read_is_fresh(struct read *read, struct node_worker *worker);
/* Whether the partition was remote, so that the read has not waited for it: its rows must come from the leader, even if
 * it has become local since. */
bool read_has_skipped(const struct read *read, unsigned partition);

#endif
