/* A full table keeps the history of busy groups. */
#include "actors/queue/inspection/group_samples.h"
#include "tests/support/world.h"

enum { CROWD = 20000, MINUTE = 1000 };

static struct group_sample sample_of(uint64_t tid, uint32_t minute)
{
    struct group_sample samples[GROUP_SAMPLES];
    history_table_get((struct series_key){tid, 1, 1}, samples);
    return samples[minute % GROUP_SAMPLES];
}

static void put(uint64_t tid, uint32_t minute, uint64_t depth, uint64_t acked)
{
    history_table_put((struct series_key){tid, 1, 1}, minute, (struct group_totals){depth, acked, 0}, false);
}

static void test_a_backlog_replaces_an_idle_group_and_stays(void **state)
{
    (void)state;
    for (uint32_t n = 0; n < 3; n++) {
        for (uint64_t tid = 0; tid < CROWD; tid++) {
            put(tid, MINUTE + n, 0, 0);
        }
        put(CROWD, MINUTE + n, 5 + n, 100 + 7 * n);
    }
    assert_int_equal(sample_of(CROWD, MINUTE).depth, 5);
    assert_int_equal(sample_of(CROWD, MINUTE).acked, 0);
    assert_int_equal(sample_of(CROWD, MINUTE + 2).acked, 7);
    assert_int_equal(sample_of(CROWD - 1, MINUTE + 2).minute, 0);
    put(CROWD - 1, MINUTE + 4, 0, 0); /* the others are gone */
    assert_int_equal(sample_of(CROWD - 1, MINUTE + 4).minute, MINUTE + 4);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_a_backlog_replaces_an_idle_group_and_stays)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
