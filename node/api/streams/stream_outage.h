/* Tracks the partitions that a stream has skipped because they were unavailable (struct stream_memory). A partition has
 * returned when it has a leader, and has passed a read barrier that began after the stream opened. Sets of partitions
 * are made of stream_partition_bit. */
#ifndef BELFRY_STREAM_OUTAGE_H
#define BELFRY_STREAM_OUTAGE_H

#include "node/exec/reads/read.h"

struct stream_outage {
    struct list link; /* in the worker's list while `awaited` is not 0 */
    void *source;
    uint64_t awaited;
    uint64_t stale; /* have not passed the barrier */
    struct read barrier;
};

/* Begins the barrier. */
struct stream_outage *stream_outage_new(struct node_worker *worker, void *source);
/* NULL is allowed. */
void stream_outage_free(struct stream_outage *outage);
void stream_outage_await(struct list *outages, struct stream_outage *outage, uint64_t partitions);
/* Calls `returned` for each source that awaits a partition which has returned. */
void stream_outages_poll(struct node_worker *worker, struct list *outages, void (*returned)(void *source));

#endif
