/* Hands a load's latencies to bench/run, which takes the percentiles of several loads together (core/tails.py). */
#ifndef BELFRY_BENCH_LATENCIES_H
#define BELFRY_BENCH_LATENCIES_H

#include <stdio.h>

#include "node/base/bytes.h"

/* Prints a JSON member and a comma. `samples` holds microseconds as uint32_t. */
static inline void latencies_print(const struct buf *samples)
{
    printf("\"latencies_ms\":[");
    for (size_t at = 0; at < samples->len; at += sizeof(uint32_t)) {
        uint32_t us;
        memcpy(&us, samples->ptr + at, sizeof us);
        printf("%s%.3f", at > 0 ? "," : "", us / 1e3);
    }
    printf("],");
}

#endif
