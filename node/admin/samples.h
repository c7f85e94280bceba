/* How busy a node was in the last hour, day and week: a ring of samples for each. Its caller has a lock for it. */
#ifndef BELFRY_SAMPLES_H
#define BELFRY_SAMPLES_H

#include "node/core/metrics.h"

enum { SAMPLE_MS = 10000, SAMPLES = 360 };

enum sample_range { RANGE_HOUR, RANGE_DAY, RANGE_WEEK, RANGES };

struct sample {
    uint32_t number; /* when it began, in its ring's steps since 1970; 0: there is none */
    uint32_t requests, failed;
    uint32_t half_us, most_us;                 /* half of the requests took no longer; 99 % took no longer */
    bool has_records;                          /* the next three are known */
    uint64_t accounts, chat_messages, follows; /* at its end, in the partitions that the node led */
};
struct samples {
    struct sample ring[SAMPLES];
    enum sample_range range;
};

/* The time that one sample covers. */
int64_t sample_step_ms(enum sample_range range);
/* What happened between two looks at the counters. */
struct sample sample_between(uint32_t number, const struct metrics_total *before, const struct metrics_total *after);
/* Adds the newest sample of SAMPLE_MS. A longer step sums the requests, and has the highest p99 and the mean p50. */
void samples_put(struct samples *samples, const struct sample *sample);
/* Adds packed samples that somebody else remembers, unless a known one is newer or fuller. Returns false
 * if they are malformed. */
bool samples_fill(struct samples *samples, struct bytes packed);
/* Appends those since a time, oldest first, as struct sample one behind another. */
void samples_since(const struct samples *samples, int64_t since_ms, int64_t now_ms, struct buf *out);

#endif
