/* The round-trip time to each other node, from the messages that nodes exchange about their clocks. Unlike the
 * kernel's figure, it includes proxies on the way. Any thread. */
#ifndef BELFRY_ROUND_TRIPS_H
#define BELFRY_ROUND_TRIPS_H

#include "node/core/node.h"

void round_trips_add(struct node *node, uint64_t replica, int64_t sample_ms);
/* The shortest of the last few samples, so that a stall does not count. 0 if the node has been silent for seconds. */
unsigned round_trips_ms(const struct node *node, uint64_t replica);

#endif
