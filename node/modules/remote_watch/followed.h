/* A Bloom filter of the channels that a node's streams follow.
 *
 * A node that watches thousands of ids has subscribed to most slots, so its feeds have the changes of most channels.
 * A leader adds a message only if its channel is in this filter. The filter decides nothing else: if it is late or
 * lost, a stream fetches the message, or the node drops it. */
#ifndef BELFRY_FOLLOWED_H
#define BELFRY_FOLLOWED_H

#include <stdatomic.h>

#include "node/base/bytes.h"

enum { FOLLOWED_BYTES_MAX = 16 << 10 };

/* The subscriber's. All zero at first. A channel stays for one or two periods between calls of followed_age. */
struct followed {
    atomic_uchar recent[FOLLOWED_BYTES_MAX];
    uint8_t earlier[FOLLOWED_BYTES_MAX];
};

/* Any thread. `hash` is the channel's watch_hash. */
void followed_add(struct followed *followed, uint32_t hash);
void followed_age(struct followed *followed);
/* Appends the filter, with one or two bytes for each channel. */
void followed_pack(const struct followed *followed, struct buf *out);
/* An empty filter has all channels. */
bool followed_has(struct bytes packed, uint32_t hash);

#endif
