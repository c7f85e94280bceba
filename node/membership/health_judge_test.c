/* The verdicts of one of three nodes, tick by tick. */
#include "node/membership/health_judge.h"

#include "tests/support/test.h"

enum { TICK_MS = 100, LIMIT_MS = 500, FORGOTTEN_MS = 5000 };

struct bench {
    struct health_judge judge;
    struct health_sample sample;
    struct health_peer peers[2];
    unsigned peers_len;
    int64_t now_ms;
};

static struct bench bench_new(void)
{
    return (struct bench){
        .judge.limit_ms = LIMIT_MS, .peers = {{.is_heard = true}, {.is_heard = true}}, .peers_len = 2};
}

static enum health_state run(struct bench *bench, int64_t ms)
{
    const struct health_peers peers = {bench->peers, bench->peers_len, (bench->peers_len + 1) / 2 + 1};
    for (int64_t end_ms = bench->now_ms + ms; bench->now_ms < end_ms;) {
        bench->now_ms += TICK_MS;
        health_judge_update(&bench->judge, &bench->sample, &peers, bench->now_ms);
    }
    return bench->judge.report.state;
}

/* Returns the state just before the stall ends. */
static enum health_state stall(struct bench *bench, enum health_reason reason, int64_t ms)
{
    while (bench->sample.stall_ms[reason] < ms) {
        bench->sample.stall_ms[reason] += TICK_MS;
        (void)run(bench, TICK_MS);
    }
    bench->sample.stall_ms[reason] = 0;
    return bench->judge.report.state;
}

static int64_t recovery_ms(struct bench *bench)
{
    int64_t began_ms = bench->now_ms;
    while (run(bench, TICK_MS) != HEALTH_HEALTHY) {
        assert_in_range(bench->now_ms - began_ms, 0, 40000);
    }
    return bench->now_ms - began_ms;
}

static void test_each_thread_has_its_limit(void **state)
{
    const int64_t limits_ms[HEALTH_STALLS] = {500, 1000, 2000, 1000};
    (void)state;
    for (enum health_reason reason = HEALTH_LOG_STALLED; reason < HEALTH_STALLS; reason++) {
        struct bench bench = bench_new();
        assert_int_equal(stall(&bench, reason, limits_ms[reason] - TICK_MS), HEALTH_HEALTHY);
        assert_int_equal(stall(&bench, reason, limits_ms[reason]), HEALTH_UNHEALTHY);
        assert_int_equal(bench.judge.report.reason, reason);
        assert_int_equal(bench.judge.is_lagging, reason == HEALTH_LOG_STALLED || reason == HEALTH_STATE_STALLED);
    }
}

static void test_a_single_node_is_never_excluded(void **state)
{
    struct bench bench = bench_new();
    (void)state;
    bench.peers_len = 0;
    bench.sample.is_full = bench.sample.has_failed = true;
    assert_int_equal(stall(&bench, HEALTH_LOG_STALLED, 60000), HEALTH_DEGRADED);
    assert_false(bench.judge.is_lagging || bench.judge.has_successor);
}

static void test_a_stall_counts_only_against_a_faster_majority(void **state)
{
    struct bench bench = bench_new();
    (void)state;
    bench.peers[0].report.delay_ms = 600;
    assert_int_equal(stall(&bench, HEALTH_LOG_STALLED, 2000), HEALTH_DEGRADED);
    bench.peers[0].report.delay_ms = 0; /* the peer forgets the shared stall first */
    assert_int_equal(run(&bench, 1000), HEALTH_DEGRADED);
    assert_int_equal(run(&bench, FORGOTTEN_MS), HEALTH_HEALTHY);

    bench.peers[0].report.delay_ms = 600;
    assert_int_equal(stall(&bench, HEALTH_LOG_STALLED, 2400), HEALTH_UNHEALTHY);
    bench.peers[0].report.delay_ms = 1200;
    assert_int_equal(run(&bench, TICK_MS), HEALTH_UNHEALTHY);
    bench.peers[0].report.delay_ms = 1300;
    assert_int_equal(run(&bench, TICK_MS), HEALTH_DEGRADED);
}

static void test_an_earlier_shared_stall_does_not_count_in_the_next(void **state)
{
    struct bench bench = bench_new();
    (void)state;
    bench.peers[0].report.delay_ms = bench.peers[1].report.delay_ms = 10000;
    assert_int_equal(stall(&bench, HEALTH_LOG_STALLED, 10000), HEALTH_DEGRADED);
    bench.peers[0].report.delay_ms = bench.peers[1].report.delay_ms = 1000;
    assert_int_equal(stall(&bench, HEALTH_LOG_STALLED, 1000), HEALTH_DEGRADED);
}

static void test_disks_that_fill_up_together_exclude_no_node(void **state)
{
    struct bench bench = bench_new();
    (void)state;
    bench.sample.is_full = true;
    assert_int_equal(run(&bench, 200), HEALTH_HEALTHY);
    assert_true(bench.judge.has_successor);
    bench.peers[0].report.is_full = true;
    assert_int_equal(run(&bench, 1000), HEALTH_DEGRADED);
    assert_false(bench.judge.has_successor);
    bench.peers[0].report.is_full = false;
    assert_int_equal(run(&bench, TICK_MS), HEALTH_UNHEALTHY);
    assert_false(bench.judge.is_lagging);
    bench.peers[0].is_draining = bench.peers[1].is_draining = true;
    assert_int_equal(run(&bench, TICK_MS), HEALTH_UNHEALTHY);
    assert_false(bench.judge.has_successor);
}

static void test_a_silent_peer_changes_no_verdict(void **state)
{
    struct bench bench = bench_new();
    (void)state;
    bench.sample.is_full = true;
    bench.peers[0].is_heard = false;
    assert_int_equal(run(&bench, 1000), HEALTH_DEGRADED);
    bench.peers[0].is_heard = true;
    assert_int_equal(run(&bench, TICK_MS), HEALTH_UNHEALTHY);
    bench.peers[0].is_heard = false;
    assert_int_equal(run(&bench, 1000), HEALTH_UNHEALTHY);
}

static void test_with_a_peer_down_only_a_node_that_can_vote_yields(void **state)
{
    struct bench bench = bench_new();
    (void)state;
    bench.peers[0].is_heard = false;
    assert_int_equal(stall(&bench, HEALTH_LOG_STALLED, 5000), HEALTH_DEGRADED);
    assert_int_equal(run(&bench, FORGOTTEN_MS), HEALTH_HEALTHY);
    assert_int_equal(stall(&bench, HEALTH_STATE_STALLED, 1000), HEALTH_UNHEALTHY);
}

static void test_failed_storage_yields_to_any_peer(void **state)
{
    struct bench bench = bench_new();
    (void)state;
    bench.sample.has_failed = bench.peers[0].report.has_failed = true;
    assert_int_equal(run(&bench, TICK_MS), HEALTH_UNHEALTHY);
    assert_true(bench.judge.is_lagging && bench.judge.has_successor);
    bench.peers[1].report.has_failed = true;
    assert_int_equal(run(&bench, TICK_MS), HEALTH_DEGRADED);
}

static void test_a_write_error_yields_only_to_a_healthy_majority(void **state)
{
    struct bench bench = bench_new();
    (void)state;
    bench.sample.has_file_error = true;
    assert_int_equal(run(&bench, TICK_MS), HEALTH_UNHEALTHY);
    assert_int_equal(bench.judge.report.reason, HEALTH_FILES_FAILED);
    bench.sample.has_checkpoint_error = true;
    assert_int_equal(run(&bench, TICK_MS), HEALTH_UNHEALTHY);
    assert_int_equal(bench.judge.report.reason, HEALTH_CHECKPOINT_FAILED);
    assert_false(bench.judge.is_lagging || bench.judge.report.has_failed);
    bench.peers[0].report = (struct health_report){.state = HEALTH_DEGRADED, .reason = HEALTH_FILES_FAILED};
    assert_int_equal(run(&bench, TICK_MS), HEALTH_DEGRADED);
    bench.sample = (struct health_sample){0};
    assert_int_equal(run(&bench, TICK_MS), HEALTH_HEALTHY);
}

static void test_slow_syncs_do_not_flap(void **state)
{
    struct bench bench = bench_new();
    (void)state;
    assert_int_equal(stall(&bench, HEALTH_LOG_STALLED, 2000), HEALTH_UNHEALTHY);
    for (int64_t ms = 0; ms < 60000; ms += TICK_MS) {
        bench.sample.stall_ms[HEALTH_LOG_STALLED] = ms % 2000;
        bench.sample.stall_ms[HEALTH_FILES_STALLED] = (ms + 1000) % 4000;
        assert_int_equal(run(&bench, TICK_MS), HEALTH_UNHEALTHY);
        assert_true(bench.judge.is_lagging);
        assert_int_equal(bench.judge.report.reason, HEALTH_LOG_STALLED);
    }
}

static void test_each_relapse_lengthens_the_probation(void **state)
{
    const int64_t probations_ms[] = {1000, 4000, 16000, 30000, 30000, 1000};
    struct bench bench = bench_new();
    (void)state;
    for (size_t i = 0; i < sizeof probations_ms / sizeof *probations_ms; i++) {
        (void)run(&bench, probations_ms[i] == 1000 ? 60000 : 10000);
        assert_int_equal(stall(&bench, HEALTH_LOG_STALLED, LIMIT_MS), HEALTH_UNHEALTHY);
        assert_in_range(recovery_ms(&bench) - probations_ms[i], FORGOTTEN_MS / 2 - TICK_MS, FORGOTTEN_MS);
    }
}

static void test_recovery_waits_for_the_backlog_unless_the_node_is_needed(void **state)
{
    struct bench bench = bench_new();
    (void)state;
    bench.sample.is_behind = true;
    assert_int_equal(run(&bench, 60000), HEALTH_HEALTHY);
    assert_int_equal(stall(&bench, HEALTH_STATE_STALLED, 1000), HEALTH_UNHEALTHY);
    assert_int_equal(run(&bench, 60000), HEALTH_RECOVERING);
    assert_true(bench.judge.is_lagging);
    bench.peers[0].report.state = HEALTH_UNHEALTHY;
    assert_int_equal(run(&bench, TICK_MS), HEALTH_HEALTHY);
    assert_false(bench.judge.is_lagging);
}

static void test_a_stall_ends_with_the_next_window_and_its_lag_after_two_limits(void **state)
{
    struct bench bench = bench_new();
    (void)state;
    assert_int_equal(stall(&bench, HEALTH_LOG_STALLED, LIMIT_MS), HEALTH_UNHEALTHY);
    (void)run(&bench, 2 * LIMIT_MS - TICK_MS);
    assert_true(bench.judge.is_lagging);
    (void)run(&bench, TICK_MS);
    assert_false(bench.judge.is_lagging);
    assert_int_equal(run(&bench, FORGOTTEN_MS - bench.now_ms), HEALTH_UNHEALTHY);
    assert_int_equal(run(&bench, TICK_MS), HEALTH_RECOVERING);
}

static void test_a_fault_is_a_relapse_for_one_minute(void **state)
{
    const int64_t probations_ms[] = {1000, 4000, 16000, 30000, 1000};
    struct bench bench = bench_new();
    (void)state;
    for (size_t i = 0; i < sizeof probations_ms / sizeof *probations_ms; i++) {
        int64_t healthy_ms = probations_ms[i] == 1000 ? 60000 : 60000 - TICK_MS;
        (void)run(&bench, healthy_ms - TICK_MS);
        bench.sample.has_file_error = true;
        assert_int_equal(run(&bench, TICK_MS), HEALTH_UNHEALTHY);
        bench.sample.has_file_error = false;
        assert_int_equal(recovery_ms(&bench), probations_ms[i]);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_each_thread_has_its_limit),
        cmocka_unit_test(test_a_single_node_is_never_excluded),
        cmocka_unit_test(test_a_stall_counts_only_against_a_faster_majority),
        cmocka_unit_test(test_an_earlier_shared_stall_does_not_count_in_the_next),
        cmocka_unit_test(test_disks_that_fill_up_together_exclude_no_node),
        cmocka_unit_test(test_a_silent_peer_changes_no_verdict),
        cmocka_unit_test(test_with_a_peer_down_only_a_node_that_can_vote_yields),
        cmocka_unit_test(test_failed_storage_yields_to_any_peer),
        cmocka_unit_test(test_a_write_error_yields_only_to_a_healthy_majority),
        cmocka_unit_test(test_slow_syncs_do_not_flap),
        cmocka_unit_test(test_each_relapse_lengthens_the_probation),
        cmocka_unit_test(test_recovery_waits_for_the_backlog_unless_the_node_is_needed),
        cmocka_unit_test(test_a_stall_ends_with_the_next_window_and_its_lag_after_two_limits),
        cmocka_unit_test(test_a_fault_is_a_relapse_for_one_minute)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
