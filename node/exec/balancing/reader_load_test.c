/* When the reader threads count as busy. */
#include "node/exec/balancing/reader_load.h"

#include "tests/support/test.h"

static int64_t now_us;

static int64_t boot_ns(struct clock *clock)
{
    (void)clock;
    return now_us * 1000;
}

static struct clock test_clock = {.boot_ns = boot_ns};

/* Two threads have run a query of `service_us`, and after a long pause get `queries` at once. */
static bool is_busy(int64_t service_us, unsigned queries, int64_t after_us)
{
    struct reader_load load = {.clock = &test_clock, .threads = 2};
    reader_load_add(&load);
    int64_t began_ns = reader_load_begin(&load);
    now_us += service_us;
    reader_load_end(&load, began_ns);
    reader_load_remove(&load);
    now_us += 60000000;
    for (unsigned i = 0; i < queries; i++) {
        reader_load_add(&load);
    }
    now_us += after_us;
    return reader_load_is_busy(&load);
}

static void test_a_free_thread_is_not_busy(void **state)
{
    (void)state;
    assert_false(is_busy(500000, 0, 0));
    assert_false(is_busy(500000, 1, 400000));
    assert_true(is_busy(500000, 2, 0));
}

static void test_a_short_wait_is_not_busy(void **state)
{
    (void)state;
    assert_false(is_busy(500, 4, 0));
    assert_true(is_busy(500, 5, 0));
}

static void test_a_burst_of_cheap_queries_is_busy_only_if_it_stalls(void **state)
{
    (void)state;
    assert_false(is_busy(30, 200, 1000));
    assert_true(is_busy(30, 2, 5000));
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_a_free_thread_is_not_busy),
                                       cmocka_unit_test(test_a_short_wait_is_not_busy),
                                       cmocka_unit_test(test_a_burst_of_cheap_queries_is_busy_only_if_it_stalls)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
