/* The leader's end of feeds (actors/messages/log_feed.h). It reads a partition's message log once, and gives each
 * subscriber the changes in its slots. Everything here belongs to the first worker. */
#ifndef BELFRY_FEED_SENDER_H
#define BELFRY_FEED_SENDER_H

#include "node/exec/reads/watch.h"
#include "node/modules/remote_watch/subscription.h"

struct subscriber {
    uint64_t replica; /* 0: the place is free */
    int64_t until_ms, number;
    int64_t version; /* of its subscription; 0: it gets bare touches */
    uint8_t partitions[PARTITION_SET_BYTES];
    struct watch_slots slots;
    struct buf followed; /* the channels whose messages it gets (followed.h) */
    bool wants_position; /* it gets segments that have no changes, too */
    struct buf segments; /* for its next PEER_TOUCHED */
};

/* Where the leader stands in a partition's log. All zero at first. */
struct feed_position {
    uint64_t term;
    int64_t read_ms;
    struct id reached; /* none: unknown */
};

/* Reads the log from the position to its end, if this node leads the partition, and appends to the `segments` of the
 * subscribers that it concerns. */
void feed_advance(struct node_worker *worker, unsigned partition, struct feed_position *position,
                  struct subscriber *subscribers, size_t len);

#endif
