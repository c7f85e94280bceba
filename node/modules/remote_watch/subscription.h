/* What both ends know of a subscription (remote_watch.h): its lifetime, and its sets of partitions and slots. */
#ifndef BELFRY_SUBSCRIPTION_H
#define BELFRY_SUBSCRIPTION_H

#include "node/base/id.h"

enum {
    SUBSCRIPTION_MS = 3000, /* unless it is renewed */
    PARTITION_SET_BYTES = (ID_PARTITION_MAX + 1) / 8
};

/* A set has a bit for each number, the lowest of the first byte first. */
static inline bool set_has(const uint8_t *bits, unsigned number)
{
    return (bits[number / 8] >> number % 8 & 1) != 0;
}

#endif
