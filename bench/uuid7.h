/* Idempotency keys for the load generators, in the form that the official clients send. */
#ifndef BELFRY_BENCH_UUID7_H
#define BELFRY_BENCH_UUID7_H

#include <stdio.h>
#include <stdlib.h>

#include "node/base/clock.h"

enum { UUID7_CHARS = 36 };

struct uuid7 {
    char text[UUID7_CHARS + 1];
};

/* Returns a new UUIDv7 (RFC 9562). */
static inline struct uuid7 uuid7_next(void)
{
    const uint64_t ms = (uint64_t)clock_wall_ms(clock_system());
    const unsigned high = (unsigned)random(), low = (unsigned)random();
    struct uuid7 uuid;
    (void)snprintf(uuid.text, sizeof uuid.text, "%08x-%04x-7%03x-8%03x-%012x", (unsigned)(ms >> 16),
                   (unsigned)ms & 0xffff, high & 0xfff, high >> 12 & 0xfff, low);
    return uuid;
}

#endif
