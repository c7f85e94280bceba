/* Counts the messages that a node sends to its peers, by type. */
#ifndef BELFRY_PEERS_PEER_COUNTER_H
#define BELFRY_PEERS_PEER_COUNTER_H

#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>

enum { PEER_MESSAGE_TYPES = UINT8_MAX + 1 };

/* One worker writes a counter, so it needs no atomic addition. Any thread may read it. */
struct peer_counter {
    atomic_uint_fast64_t messages, bytes;
};

static inline void peer_counter_add(struct peer_counter *counter, size_t bytes)
{
    const memory_order relaxed = memory_order_relaxed;
    atomic_store_explicit(&counter->messages, atomic_load_explicit(&counter->messages, relaxed) + 1, relaxed);
    atomic_store_explicit(&counter->bytes, atomic_load_explicit(&counter->bytes, relaxed) + bytes, relaxed);
}

#endif
