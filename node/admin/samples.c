#include "node/admin/samples.h"

#include <sys/param.h>

int64_t sample_step_ms(enum sample_range range)
{
    static const int64_t steps_ms[RANGES] = {SAMPLE_MS, 4 * 60000, 30 * 60000};
    return steps_ms[range];
}

static uint32_t at_most(uint64_t value)
{
    return value > UINT32_MAX ? UINT32_MAX : (uint32_t)value;
}

/* The time that this part of them did not exceed, as if those of a bucket lay evenly between its bounds. */
static uint32_t time_of(const uint64_t buckets[HISTOGRAM_BOUNDS + 1], uint64_t count, double part)
{
    double wanted = part * (double)count, before = 0;
    for (unsigned b = 0; b < HISTOGRAM_BOUNDS; b++) {
        double in = (double)buckets[b], from = b == 0 ? 0 : (double)histogram_bounds_us[b - 1];
        if (in > 0 && before + in >= wanted) {
            return (uint32_t)(from + ((double)histogram_bounds_us[b] - from) * (wanted - before) / in);
        }
        before += in;
    }
    return count == 0 ? 0 : (uint32_t)histogram_bounds_us[HISTOGRAM_BOUNDS - 1];
}

struct sample sample_between(uint32_t number, const struct metrics_total *before, const struct metrics_total *after)
{
    uint64_t buckets[HISTOGRAM_BOUNDS + 1], count = 0;
    for (unsigned b = 0; b <= HISTOGRAM_BOUNDS; b++) {
        buckets[b] = after->buckets[b] - before->buckets[b];
        count += buckets[b];
    }
    return (struct sample){.number = number,
                           .requests = at_most(count),
                           .failed = at_most(after->failed - before->failed),
                           .half_us = time_of(buckets, count, 0.5),
                           .most_us = time_of(buckets, count, 0.99)};
}

void samples_put(struct samples *samples, const struct sample *sample)
{
    uint32_t number = (uint32_t)((int64_t)sample->number * SAMPLE_MS / sample_step_ms(samples->range));
    struct sample *sum = &samples->ring[number % SAMPLES];
    const struct sample before = *sum;
    uint64_t requests = (uint64_t)before.requests + sample->requests;
    *sum = *sample;
    sum->number = number;
    if (samples->range == RANGE_HOUR || before.number != number || requests == 0) {
        return;
    }
    double total_us = (double)before.half_us * before.requests + (double)sample->half_us * sample->requests;
    sum->half_us = (uint32_t)(total_us / (double)requests);
    sum->most_us = MAX(before.most_us, sample->most_us);
    sum->requests = at_most(requests);
    sum->failed = at_most((uint64_t)before.failed + sample->failed);
}

bool samples_fill(struct samples *samples, struct bytes packed)
{
    struct sample sample;
    if (packed.len % sizeof sample != 0 || packed.len > sizeof samples->ring) {
        return false;
    }
    for (size_t at = 0; at < packed.len; at += sizeof sample) {
        memcpy(&sample, packed.ptr + at, sizeof sample);
        struct sample *known = &samples->ring[sample.number % SAMPLES];
        if (known->number < sample.number || (known->number == sample.number && known->requests < sample.requests)) {
            *known = sample;
        }
    }
    return true;
}

void samples_since(const struct samples *samples, int64_t since_ms, int64_t now_ms, struct buf *out)
{
    int64_t step_ms = sample_step_ms(samples->range);
    uint32_t now = (uint32_t)(now_ms / step_ms);
    for (uint32_t number = now - SAMPLES + 1; number != now + 1; number++) {
        const struct sample *sample = &samples->ring[number % SAMPLES];
        if (sample->number == number && (int64_t)number * step_ms >= since_ms) {
            buf_add(out, sample, sizeof *sample);
        }
    }
}
