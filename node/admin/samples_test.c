/* The last hour of a node, as samples. */
#include "node/admin/samples.h"

#include "tests/support/test.h"

enum { NOW = 170000000 }; /* some date, in samples */

static void test_a_sample_says_how_fast_requests_were(void **state)
{
    struct metrics_total before = {.buckets = {100, 7}, .failed = 3}, after = before;
    (void)state;
    after.buckets[4] += 98; /* 0.5 to 1 ms */
    after.buckets[9] += 2;  /* 25 to 50 ms */
    after.failed += 2;
    struct sample sample = sample_between(NOW, &before, &after);
    assert_int_equal(sample.requests, 100);
    assert_int_equal(sample.failed, 2);
    assert_in_range(sample.half_us, 500, 1000);
    assert_in_range(sample.most_us, 25000, 50000);
    sample = sample_between(NOW, &after, &after);
    assert_int_equal(sample.requests + sample.half_us + sample.most_us, 0);
    before = after;
    after.buckets[HISTOGRAM_BOUNDS]++; /* longer than any bound */
    sample = sample_between(NOW, &before, &after);
    assert_int_equal(sample.most_us, histogram_bounds_us[HISTOGRAM_BOUNDS - 1]);
}

static void put(struct samples *samples, uint32_t number, uint32_t requests)
{
    const struct sample sample = {.number = number, .requests = requests};
    samples_put(samples, &sample);
}

static size_t count(const struct samples *samples, uint32_t since, uint32_t now, struct buf *out)
{
    out->len = 0;
    samples_since(samples, (int64_t)since * SAMPLE_MS, (int64_t)now * SAMPLE_MS, out);
    return out->len / sizeof(struct sample);
}

static void test_an_hour_is_kept_and_what_others_remember_fills_gaps(void **state)
{
    struct samples own = {0}, remembered = {0};
    struct buf out = {0};
    (void)state;
    for (uint32_t i = 0; i < 2 * SAMPLES; i++) {
        put(&remembered, NOW + i, i);
    }
    uint32_t now = NOW + 2 * SAMPLES - 1;
    assert_int_equal(count(&remembered, 0, now, &out), SAMPLES);
    assert_int_equal(count(&remembered, now - 9, now, &out), 10);
    assert_int_equal(count(&remembered, 0, now + SAMPLES, &out), 0);
    (void)count(&remembered, 0, now, &out);
    put(&own, now, 12345);
    assert_true(samples_fill(&own, buf_bytes(&out)));
    assert_int_equal(count(&own, 0, now, &out), SAMPLES);
    assert_int_equal(((const struct sample *)(const void *)out.ptr)[SAMPLES - 1].requests, 12345);
    assert_false(samples_fill(&own, bytes_of(out.ptr, out.len - 1)));
    buf_free(&out);
}

static void test_a_day_sums_its_samples(void **state)
{
    struct samples day = {.range = RANGE_DAY};
    struct buf out = {0};
    uint32_t first = NOW / 24 * 24;
    (void)state;
    samples_put(&day, &(struct sample){first, 10, 1, 100, 9000});
    samples_put(&day, &(struct sample){first + 23, 30, 2, 500, 700, .accounts = 7});
    put(&day, first + 24, 5);
    assert_int_equal(count(&day, 0, first + 24 * (SAMPLES - 1), &out), 2);
    assert_memory_equal(out.ptr, (&(struct sample){first / 24, 40, 3, 400, 9000}),
                        offsetof(struct sample, has_records));
    assert_int_equal(((const struct sample *)(const void *)out.ptr)->accounts, 7);
    assert_int_equal(count(&day, 0, first + 24 * SAMPLES, &out), 1);
    buf_free(&out);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_a_sample_says_how_fast_requests_were),
                                       cmocka_unit_test(test_a_day_sums_its_samples),
                                       cmocka_unit_test(test_an_hour_is_kept_and_what_others_remember_fills_gaps)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
