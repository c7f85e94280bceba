/* Which failures make a streak persistent, and what ends it. */
#include "node/exec/background/failure_streaks.h"

#include <stdlib.h>

#include "node/base/log.h"
#include "tests/support/test.h"

static struct node node;
static int64_t now_ms;

static int64_t boot_ns(struct clock *clock)
{
    (void)clock;
    return now_ms * 1000000;
}

static void fail_often(struct failure_streak *streak, enum err err, int count, int64_t pause_ms)
{
    for (int i = 0; i < count; i++) {
        now_ms += pause_ms;
        failure_streak_expire(&node, streak);
        failure_streak_add(&node, streak, (struct background_work){"events", "relay", 1}, err);
    }
}

static void test_outages_do_not_count(void **state)
{
    static const enum err outages[] = {ERR_NO_QUORUM, ERR_TIMEOUT,     ERR_OVERLOADED,   ERR_DISK_FULL,
                                       ERR_UPGRADING, ERR_QUARANTINED, ERR_STALE_REQUEST};
    struct failure_streak streak = {0};
    (void)state;
    for (size_t i = 0; i < ARRAY_LEN(outages); i++) {
        fail_often(&streak, outages[i], 100, 200);
        assert_int_equal(streak.failures, 0);
    }
}

static void test_a_streak_needs_failures_and_time(void **state)
{
    struct failure_streak streak = {0};
    (void)state;
    fail_often(&streak, ERR_CONFLICT, 10, 200);
    assert_false(streak.is_persistent);
    fail_often(&streak, ERR_CONFLICT, 10, 10000);
    fail_often(&streak, ERR_INTERNAL, 3, 2000);
    assert_false(streak.is_persistent);
    fail_often(&streak, ERR_INTERNAL, 1, 2000);
    assert_true(streak.is_persistent);
    now_ms += 10000;
    failure_streak_expire(&node, &streak);
    assert_false(streak.is_persistent);
}

int main(void)
{
    static struct clock clock = {.boot_ns = boot_ns};
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_outages_do_not_count),
                                       cmocka_unit_test(test_a_streak_needs_failures_and_time)};
    node.clock = &clock;
    node.log = log_new(NULL, LOG_ERROR, clock_system());
    module_set_state(&node, &failure_streaks_module, mem_zalloc(failure_streaks_module.size));
    int failed = cmocka_run_group_tests(tests, NULL, NULL);
    free(module_state(&node, &failure_streaks_module));
    log_free(node.log);
    return failed;
}
