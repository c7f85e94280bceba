/* Each bound makes the right partitions due, and no others. */
#include "storage/flush_policy.h"

#include "tests/support/test.h"

enum { PARTITIONS = 17, MIB = 1 << 20, ALL = (1 << PARTITIONS) - 1 };
static const int64_t MS = 1000000;

static void add(struct flush_policy *policy, unsigned partition, struct overlay_usage usage)
{
    flush_policy_add_entry(policy, partition, usage, 0, 0);
}

/* A busy period, in which each partition has got an overlay of 1 MiB. */
static int open_busy(void **out)
{
    struct flush_policy *policy = *out = mem_alloc(sizeof *policy);
    flush_policy_init(policy, PARTITIONS, SIZE_MAX);
    for (unsigned p = 0; p < PARTITIONS; p++) {
        add(policy, p, (struct overlay_usage){.bytes = MIB});
    }
    return 0;
}

static int close_policy(void **given)
{
    flush_policy_close(*given);
    free(*given);
    return 0;
}

/* Returns a bit for each partition that it has flushed. */
static unsigned flush_due(struct flush_policy *policy)
{
    unsigned flushed = 0;
    flush_policy_check_sums(policy);
    for (unsigned p = 0; p < PARTITIONS; p++) {
        if (policy->partitions[p].is_due) {
            flush_policy_flushed(policy, p);
            flushed |= 1U << p;
        }
    }
    assert_int_equal(policy->due, 0);
    return flushed;
}

static void test_a_busy_period_flushes_the_system_partition_and_a_quiet_one_all(void **given)
{
    flush_policy_end_period(*given, 500 * MS);
    flush_policy_before_checkpoint(*given);
    assert_int_equal(flush_due(*given), 1);
    flush_policy_end_period(*given, 1000 * MS);
    assert_int_equal(flush_due(*given), ALL - 1);
}

static void test_an_old_overlay_is_due(void **given)
{
    flush_policy_flushed(*given, 3);
    flush_policy_add_entry(*given, 3, (struct overlay_usage){.bytes = 1}, 0, MS);
    flush_policy_end_period(*given, FLUSH_AGE_MS * MS);
    assert_int_equal(flush_due(*given), ALL - (1 << 3));
}

static void test_no_overlay_keeps_more_log_than_the_budget(void **given)
{
    flush_policy_add_entry(*given, 3, (struct overlay_usage){.bytes = MIB}, FLUSH_BUDGET_BYTES_MAX, 0);
    flush_policy_end_period(*given, 0);
    assert_int_equal(flush_due(*given), ALL);
}

static void test_each_bound_chooses_the_partition_that_has_most(void **given)
{
    assert_int_equal(flush_due(*given), 0);
    add(*given, 1, (struct overlay_usage){.bytes = FLUSH_BUDGET_BYTES_MAX / FLUSH_PARTITION_SHARE});
    assert_int_equal(flush_due(*given), 1 << 1);
    add(*given, 2, (struct overlay_usage){.bytes = MIB, .erased = FLUSH_ERASED_ROWS});
    assert_int_equal(flush_due(*given), 1 << 2);
    add(*given, 3, (struct overlay_usage){.bytes = MIB, .large_bytes = FLUSH_LARGE_BYTES - 1});
    add(*given, 4, (struct overlay_usage){.bytes = MIB + 1, .large_bytes = 1});
    assert_int_equal(flush_due(*given), 1 << 3);
    flush_policy_add_time(*given, 5, MS);
    flush_policy_add_time(*given, 6, (FLUSH_REPLAY_MS - 1) * MS);
    assert_int_equal(flush_due(*given), 1 << 6);
}

static void test_overlays_that_snapshots_hold_count_against_the_budget(void **given)
{
    add(*given, 4, (struct overlay_usage){.bytes = MIB + 1});
    flush_policy_limit(*given, UINT64_MAX, FLUSH_BUDGET_BYTES_MAX - PARTITIONS * MIB);
    assert_false(flush_policy_is_overrun(*given, 1));
    assert_int_equal(flush_due(*given), 1 << 4);
    assert_int_equal(flush_due(*given), 0);
}

static void test_without_room_every_period_flushes_all(void **given)
{
    flush_policy_limit(*given, MIB, 0);
    assert_true(flush_policy_is_overrun(*given, 1));
    flush_policy_end_period(*given, 0);
    assert_int_equal(flush_due(*given), ALL);
}

/* An even load for four turns of `periods` each. Returns the period in which partition 1 was first flushed. */
static int64_t check_even_load(uint32_t hand, size_t payload_bytes, int64_t periods)
{
    enum { TURNS = 4, PERIOD_MS = 500 };
    struct flush_policy policy;
    int64_t flushed_in[PARTITIONS] = {0}, first = 0;
    unsigned flushes = 0;
    flush_policy_init(&policy, PARTITIONS, SIZE_MAX);
    policy.hand = hand;
    for (int64_t period = 1; period <= TURNS * periods; period++) {
        for (unsigned p = 0; p < PARTITIONS; p++) {
            flush_policy_add_entry(&policy, p, (struct overlay_usage){.bytes = 1},
                                   p == PARTITIONS - 1 ? payload_bytes : 0, (period - 1) * PERIOD_MS * MS);
        }
        flush_policy_end_period(&policy, period * PERIOD_MS * MS);
        const unsigned flushed = flush_due(&policy);
        assert_in_range(__builtin_popcount(flushed >> 1), 0, 2);
        for (unsigned p = 1; p < PARTITIONS; p++) {
            assert_in_range(period - flushed_in[p], 1, periods);
            if (flushed >> p & 1) {
                flushed_in[p] = period;
                flushes++;
            }
        }
        if (first == 0) {
            first = flushed_in[1];
        }
    }
    assert_in_range(flushes, TURNS * (PARTITIONS - 1), TURNS * PARTITIONS);
    flush_policy_close(&policy);
    return first;
}

static void test_flushes_are_spread_out_and_neither_later_nor_more(void **given)
{
    (void)given;
    assert_int_equal(check_even_load(UINT32_MAX / 2, 0, 60) - check_even_load(0, 0, 60), 30);
    (void)check_even_load(0, FLUSH_BUDGET_BYTES_MAX / 20, 20);
}

/* Partition 1 outgrows its share in every seventh period. Returns how often it was flushed in two turns. */
static unsigned count_flushes_of_hot_partition(struct flush_policy *policy)
{
    enum { PERIODS = 120, PERIOD_MS = 500, FULL_AFTER = 7 };
    unsigned flushes = 0;
    for (int64_t period = 1; period <= PERIODS; period++) {
        for (unsigned p = 0; p < PARTITIONS; p++) {
            const size_t bytes = p == 1 && period % FULL_AFTER == 0 ? FLUSH_BUDGET_BYTES_MAX / 2 : 1;
            flush_policy_add_entry(policy, p, (struct overlay_usage){.bytes = bytes}, 0, (period - 1) * PERIOD_MS * MS);
        }
        flush_policy_end_period(policy, period * PERIOD_MS * MS);
        flushes += flush_due(policy) >> 1 & 1;
    }
    return flushes;
}

static void test_the_turn_adds_no_flush_to_a_partition_that_fills_sooner(void **given)
{
    struct flush_policy policy;
    (void)given;
    flush_policy_init(&policy, PARTITIONS, SIZE_MAX);
    policy.hand = UINT32_MAX / 2;
    assert_int_equal(count_flushes_of_hot_partition(&policy), 120 / 7);
    assert_true(policy.partitions[1].skips_turn);
    flush_policy_want_all(&policy);
    assert_false(policy.partitions[1].skips_turn);
    flush_policy_close(&policy);
}

static void test_a_pause_flushes_a_burst_one_overlay_at_a_time_until_an_entry_comes(void **given)
{
    struct flush_policy *policy = *given;
    add(policy, 3, (struct overlay_usage){.bytes = 2 * (size_t)MIB});
    flush_policy_use_pause(policy);
    assert_false(flush_policy_can_use_pause(policy));
    assert_int_equal(flush_due(policy), 1 << 3);
    while (policy->dirty > 2) {
        assert_true(flush_policy_can_use_pause(policy));
        flush_policy_use_pause(policy);
        assert_int_equal(__builtin_popcount(flush_due(policy)), 1);
    }
    add(policy, 3, (struct overlay_usage){.bytes = MIB});
    assert_false(flush_policy_can_use_pause(policy));
    add(policy, 3, (struct overlay_usage){.bytes = FLUSH_PAUSE_BYTES - 2 * MIB});
    assert_true(flush_policy_can_use_pause(policy));
}

/* The new overlays begin together. Without their turns, they would all reach their age in the same period. */
static void test_flushes_after_a_pause_are_spread_out(void **given)
{
    enum { PERIOD_MS = 500 };
    struct flush_policy *policy = *given;
    flush_policy_end_period(policy, 0);
    (void)flush_due(policy);
    while (flush_policy_can_use_pause(policy)) {
        flush_policy_use_pause(policy);
        (void)flush_due(policy);
    }
    for (int64_t ms = 0; ms <= FLUSH_AGE_MS; ms += PERIOD_MS) {
        for (unsigned p = 0; p < PARTITIONS; p++) {
            flush_policy_add_entry(policy, p, (struct overlay_usage){.bytes = 1}, 0, ms * MS);
        }
        flush_policy_end_period(policy, (ms + PERIOD_MS) * MS);
        assert_in_range(__builtin_popcount(flush_due(policy) >> 1), 0, 2);
    }
}

static void test_only_waits_stretch_the_replay_and_only_so_far(void **given)
{
    struct flush_policy *policy = *given;
    flush_policy_add_time(policy, 1, 100 * MS);
    assert_int_equal(policy->apply_ns, 100 * MS);
    flush_policy_add_wait(policy, MS);
    flush_policy_add_time(policy, 1, 100 * MS);
    assert_int_equal(policy->apply_ns, 198 * MS);
    flush_policy_add_wait(policy, 3600000 * MS);
    flush_policy_add_time(policy, 1, 100 * MS);
    assert_int_equal(policy->apply_ns, 223 * MS);
    flush_policy_add_time(policy, 1, 2 * MS * FLUSH_REPLAY_MS);
    assert_int_equal(flush_due(policy), 1 << 1);
}

#define WHILE_BUSY(test) cmocka_unit_test_setup_teardown(test, open_busy, close_policy)

int main(void)
{
    const struct CMUnitTest tests[] = {
        WHILE_BUSY(test_a_busy_period_flushes_the_system_partition_and_a_quiet_one_all),
        cmocka_unit_test(test_flushes_are_spread_out_and_neither_later_nor_more),
        cmocka_unit_test(test_the_turn_adds_no_flush_to_a_partition_that_fills_sooner),
        WHILE_BUSY(test_a_pause_flushes_a_burst_one_overlay_at_a_time_until_an_entry_comes),
        WHILE_BUSY(test_flushes_after_a_pause_are_spread_out),
        WHILE_BUSY(test_only_waits_stretch_the_replay_and_only_so_far),
        WHILE_BUSY(test_an_old_overlay_is_due),
        WHILE_BUSY(test_no_overlay_keeps_more_log_than_the_budget),
        WHILE_BUSY(test_each_bound_chooses_the_partition_that_has_most),
        WHILE_BUSY(test_overlays_that_snapshots_hold_count_against_the_budget),
        WHILE_BUSY(test_without_room_every_period_flushes_all),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
