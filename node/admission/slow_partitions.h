/* Finds the partitions for which one kind of work waits much longer than for another partition, whatever the cause: a
 * disk, a link, a hot actor or a missing leader. If all are equally slow, or the worker's own turns explain the waits,
 * none is slow: that is overload. Not thread-safe. */
#ifndef BELFRY_ADMISSION_SLOW_PARTITIONS_H
#define BELFRY_ADMISSION_SLOW_PARTITIONS_H

#include "node/base/check.h"

/* What work waits for: the number of a partition, or one of these. */
enum { AWAITS_SEVERAL = 257, AWAITS_NOTHING, AWAITS_COUNT };
enum { SLOW_WAIT_MS_MIN = 25 };

/* All zero: no partition is slow. */
struct slow_partitions {
    struct partition_waits {
        int64_t mean_us, sampled_ms; /* a moving average */
        int64_t slow_until_ms;
    } list[AWAITS_COUNT];
    int64_t turn_ms, turn_expires_ms; /* the worker's longest recent turn */
    /* The two shortest recent means, as of ranked_ms; INT64_MAX: there is none. */
    int64_t ranked_ms, best_us, second_us;
    unsigned best;
};

/* A wait has ended. is_typical: it shows how fast this kind of work can be, so others are compared with it. */
void slow_partitions_add_wait(struct slow_partitions *slow, unsigned partition, int64_t wait_ms, bool is_typical,
                              int64_t now_ms);
void slow_partitions_add_turn(struct slow_partitions *slow, int64_t turn_ms, int64_t now_ms);
/* Marks the partition as slow if this wait, which may be pending, is an outlier. The mark expires a few seconds after
 * the last such wait. */
void slow_partitions_check(struct slow_partitions *slow, unsigned partition, int64_t wait_ms, int64_t now_ms);

static inline bool slow_partitions_has(const struct slow_partitions *slow, unsigned partition, int64_t now_ms)
{
    return now_ms < slow->list[partition].slow_until_ms;
}

#endif
