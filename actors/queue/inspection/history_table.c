/* Keeps the samples of groups in a set-associative table of 4 MiB, whose pages are touched only as it fills. */
#include <pthread.h>
#include <sys/param.h>

#include "actors/queue/inspection/group_samples.h"

enum { SET_BITS = 8, WAYS = 16 };

struct group_series {
    struct series_key key;
    uint32_t minute; /* of the newest sample; 0: the slot is free */
    uint64_t weight;
    struct group_totals totals;
    struct group_sample samples[GROUP_SAMPLES];
};

/* Of the process, because a query has no access to a node's modules. */
static struct group_series table[1 << SET_BITS][WAYS];
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;

static struct group_series *set_of(struct series_key key)
{
    const uint64_t golden = UINT64_C(0x9E3779B97F4A7C15); /* Fibonacci hashing */
    return table[((key.tid * golden + key.gid) * golden + key.partition) * golden >> (64 - SET_BITS)];
}

static struct group_series *find(struct series_key key)
{
    struct group_series *set = set_of(key);
    for (size_t i = 0; i < WAYS && set[i].minute != 0; i++) {
        if (set[i].key.tid == key.tid && set[i].key.gid == key.gid && set[i].key.partition == key.partition) {
            return &set[i];
        }
    }
    return NULL;
}

/* A series that has missed a sample is that of a deleted group, or of a partition that has moved. */
static uint64_t weight_of(const struct group_series *series, uint32_t minute)
{
    return series->minute + 1 < minute ? 0 : series->weight;
}

/* A newcomer needs twice the weight, so that similar groups do not keep replacing each other. */
static struct group_series *find_victim(struct series_key key, uint32_t minute, uint64_t weight)
{
    struct group_series *set = set_of(key), *lightest = set;
    for (size_t i = 0; i < WAYS; i++) {
        if (set[i].minute == 0) {
            return &set[i];
        }
        if (weight_of(&set[i], minute) < weight_of(lightest, minute)) {
            lightest = &set[i];
        }
    }
    return weight >= 2 * weight_of(lightest, minute) ? lightest : NULL;
}

static uint32_t per_minute(uint64_t before, uint64_t after, uint32_t minutes)
{
    return after > before ? (uint32_t)MIN(howmany(after - before, minutes), UINT32_MAX) : 0;
}

void history_table_put(struct series_key key, uint32_t minute, struct group_totals totals, bool is_active)
{
    const uint64_t weight = 1 + is_active + totals.depth;
    CHECK(pthread_mutex_lock(&mutex) == 0);
    struct group_series *series = find(key);
    if (series == NULL) {
        series = find_victim(key, minute, weight);
        if (series != NULL) {
            *series = (struct group_series){.key = key, .totals = totals};
        }
    }
    if (series != NULL && minute > series->minute) {
        struct group_sample *sample = &series->samples[minute % GROUP_SAMPLES];
        *sample = (struct group_sample){minute, (uint32_t)MIN(totals.depth, UINT32_MAX),
                                        per_minute(series->totals.acked, totals.acked, minute - series->minute),
                                        per_minute(series->totals.failed, totals.failed, minute - series->minute)};
        series->minute = minute;
        series->totals = totals;
        series->weight = weight + sample->acked;
    }
    CHECK(pthread_mutex_unlock(&mutex) == 0);
}

void history_table_get(struct series_key key, struct group_sample out[GROUP_SAMPLES])
{
    CHECK(pthread_mutex_lock(&mutex) == 0);
    const struct group_series *series = find(key);
    for (size_t i = 0; i < GROUP_SAMPLES; i++) {
        out[i] = series != NULL ? series->samples[i] : (struct group_sample){0};
    }
    CHECK(pthread_mutex_unlock(&mutex) == 0);
}
