/* Whether one of three or five nodes is found slow, second by second. */
#include "node/membership/health_pace.h"

#include "tests/support/test.h"

enum { TICKS = 10, TICK_MS = 100, FAST_US = 1000, SLOW_US = 100000, PEERS_MAX = 4 };

static struct {
    struct health_pace pace;
    struct pace_sample sample;
    struct health_peer peers[PEERS_MAX];
    unsigned peers_len, probes;
    int64_t now_ms;
} world;

static void update(void)
{
    const struct health_peers peers = {world.peers, world.peers_len, world.peers_len / 2 + 1};
    world.now_ms += TICK_MS;
    health_pace_update(&world.pace, &world.sample, &peers, world.now_ms);
    world.probes += world.pace.wants_probe;
}

/* So many of each second's ten syncs take sync_us, and the others are fast. */
static bool run_mixed(unsigned seconds, uint64_t sync_us, unsigned of_ten)
{
    for (unsigned tick = 0; tick < seconds * TICKS; tick++) {
        uint64_t us = tick % TICKS < of_ten ? sync_us : FAST_US;
        world.sample.syncs.count++;
        world.sample.syncs.slow_count += us > HEALTH_SLOW_SYNC_US;
        world.sample.syncs.sum_us += us;
        update();
    }
    return world.pace.is_slow;
}

static bool run(unsigned seconds, uint64_t sync_us)
{
    return run_mixed(seconds, sync_us, TICKS);
}

static int set_up(void **state)
{
    (void)state;
    memset(&world, 0, sizeof world);
    world.sample.writer = THREAD_BLOCKED;
    world.peers_len = 2;
    for (unsigned i = 0; i < PEERS_MAX; i++) {
        world.peers[i] = (struct health_peer){.is_heard = true, .report.sync_us = FAST_US};
    }
    update();
    return 0;
}

static void test_probation_grows_with_each_relapse(void **state)
{
    static const unsigned probations_s[] = {10, 40, 160, 600, 600};
    (void)state;
    for (size_t i = 0; i < ARRAY_LEN(probations_s); i++) {
        assert_false(run(4, SLOW_US));
        assert_true(run(1, SLOW_US));
        assert_true(run(probations_s[i] - 1, FAST_US));
        assert_false(run(1, FAST_US));
    }
    assert_false(run(600, FAST_US));
    assert_true(run(5, SLOW_US));
    assert_false(run(10, FAST_US));
}

static void test_bursts_spikes_and_small_differences_are_ignored(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 10; i++) {
        assert_false(run(4, SLOW_US));
        assert_false(run(1, FAST_US));
    }
    assert_false(run_mixed(60, SLOW_US, 7));
    assert_false(run(60, HEALTH_SLOW_SYNC_US));
    assert_true(run_mixed(5, SLOW_US, 8));
}

static void test_lack_of_cpu_is_ignored(void **state)
{
    (void)state;
    world.sample.writer = THREAD_RUNNABLE;
    assert_false(run(60, SLOW_US));
}

static void test_a_stall_is_left_to_the_judge(void **state)
{
    (void)state;
    world.sample.has_other_fault = true;
    assert_false(run(60, SLOW_US));
}

static void test_a_majority_must_be_faster(void **state)
{
    static const struct health_peer not_faster[] = {
        {.is_heard = true, .report.sync_us = SLOW_US / 8 + 1},
        {.is_heard = true}, /* it has not synced yet */
        {.is_heard = true, .report = {.state = HEALTH_UNHEALTHY, .sync_us = FAST_US}},
        {.report.sync_us = FAST_US}};
    (void)state;
    for (size_t i = 0; i < ARRAY_LEN(not_faster); i++) {
        world.peers[0] = not_faster[i];
        assert_false(run(60, SLOW_US));
    }
    world.peers_len = PEERS_MAX;
    world.peers[0] = not_faster[0];
    assert_true(run(5, SLOW_US));
}

static void test_verdict_outlasts_small_changes_and_silence(void **state)
{
    (void)state;
    assert_true(run(5, SLOW_US));
    assert_true(run(60, HEALTH_SLOW_SYNC_US / 2));
    world.peers[0] = (struct health_peer){0};
    world.peers[1].report.sync_us = SLOW_US / 4;
    assert_true(run(60, SLOW_US));
    world.peers[1].report.sync_us++;
    assert_false(run(10, SLOW_US));
}

static void test_logs_are_probed_only_while_they_differ(void **state)
{
    (void)state;
    assert_false(run(10, FAST_US));
    world.peers[0].report.sync_us = world.peers[1].report.sync_us = SLOW_US;
    assert_false(run(10, SLOW_US));
    assert_int_equal(world.probes, 0);
    assert_false(run(10, FAST_US));
    assert_int_equal(world.probes, 10);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(test_probation_grows_with_each_relapse, set_up),
        cmocka_unit_test_setup(test_bursts_spikes_and_small_differences_are_ignored, set_up),
        cmocka_unit_test_setup(test_lack_of_cpu_is_ignored, set_up),
        cmocka_unit_test_setup(test_a_stall_is_left_to_the_judge, set_up),
        cmocka_unit_test_setup(test_a_majority_must_be_faster, set_up),
        cmocka_unit_test_setup(test_verdict_outlasts_small_changes_and_silence, set_up),
        cmocka_unit_test_setup(test_logs_are_probed_only_while_they_differ, set_up)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
