/* The procedures of a stream of deliveries, and of its end. */
#ifndef BELFRY_ACTORS_QUEUE_SUBSCRIBE_H
#define BELFRY_ACTORS_QUEUE_SUBSCRIBE_H

#include "actors/queue/interface/receive_procedure.h"

struct subscribe_state {
    struct topic_handle handle;
    struct queue_receive receive;
    struct topic_sync sync;
    uint64_t skipped; /* partitions that were down when the steps began */
    /* When the client is gone. */
    struct left_ask left_ask;
    unsigned shard, rounds;
};
extern const struct step subscribe_steps[], left_steps[];
bool subscribe_watches(const void *in, size_t n, struct id *out);
struct bytes subscribe_line(const void *in);

#endif
