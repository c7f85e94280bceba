/* The views of remote partitions (node/remote/views.h) that a worker's streams share, so that a row crosses the network
 * once for all of them.
 *
 * A stream that reads takes the current generation of views. That ends when a leader reports a commit, but a stream
 * that has missed a row stays with its generation until it has read all that it needs: otherwise a partition that keeps
 * changing would never let it finish. */
#ifndef BELFRY_STREAM_VIEWS_H
#define BELFRY_STREAM_VIEWS_H

#include "node/core/node.h"

struct view_generation;

/* A worker's. All zero at first. */
struct stream_views {
    struct view_generation *current;
    struct view_generation *missing; /* those with misses that are not sent yet */
    uint64_t stamps;
};

/* A source of a stream has one. All zero at first, except for `retry`. */
struct view_reader {
    struct view_generation *generation; /* not NULL from stream_views_begin until a read has ended without a miss */
    struct list link;
    bool waits;
    void (*retry)(struct view_reader *reader); /* the read can be repeated */
};

/* Begins a read. Returns a number that changes whenever reads may give other rows than before. */
uint64_t stream_views_begin(struct node_worker *worker, struct stream_views *shared, struct view_reader *reader);
/* NULL: the partition is read locally. `data` is the reader. */
struct rows *stream_views_rows(void *data, unsigned partition);
/* During a read: its views are at least as new as what the feeds had brought at this count (feed_arrivals). */
uint64_t stream_views_arrivals(const struct view_reader *reader);
/* Ends the read. Returns true if it has missed a row: `retry` is called later. */
bool stream_views_end(struct view_reader *reader);
/* The reader needs no rows any more. */
void stream_views_leave(struct view_reader *reader);

/* Reads that begin from now on use no rows that were fetched before. */
void stream_views_renew(struct stream_views *shared);
/* Sends the misses of this turn. Returns false if there were none. */
bool stream_views_flush(struct stream_views *shared);

#endif
