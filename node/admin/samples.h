/* How busy a node was in the last hour: a ring with a sample for each ten seconds. Its caller has a lock for it. */
#ifndef BELFRY_SAMPLES_H
#define BELFRY_SAMPLES_H

#include "node/core/metrics.h"

enum { SAMPLE_MS = 10000, SAMPLES = 360 };

struct sample {
    uint32_t number; /* when it began, in SAMPLE_MS since 1970; 0: there is none */
    uint32_t requests, failed;
    uint32_t half_us, most_us;                 /* half of the requests took no longer; 99 % took no longer */
    bool has_records;                          /* false before release 0.3.0 */
    uint64_t accounts, chat_messages, follows; /* at its end, in the partitions that the node led */
};
struct samples {
    struct sample ring[SAMPLES];
};

/* What happened between two looks at the counters. */
struct sample sample_between(uint32_t number, const struct metrics_total *before, const struct metrics_total *after);
/* The newest sample, in place of the one an hour before it. */
void samples_put(struct samples *samples, const struct sample *sample);
/* Adds packed samples that somebody else remembers, where there are none yet. Returns false if they are none. */
bool samples_fill(struct samples *samples, struct bytes packed);
/* Appends those since a time, oldest first, as struct sample one behind another. None is older than an hour. */
void samples_since(const struct samples *samples, int64_t since_ms, int64_t now_ms, struct buf *out);

#endif
