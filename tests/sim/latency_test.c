/* Elections and leases of one group on slow networks and slow disks, with the default timeouts. */
#include <sys/param.h>

#include "tests/sim/hand.h"
#include "tests/support/test.h"

unsigned raft_group_without;

enum { SEEDS = 40, PATIENCE_MS = 60000 };

struct setting {
    unsigned voters, victims;
    unsigned round_trip_ms, sync_ms;
    unsigned slow;  /* so many survivors are slow; 0: all */
    bool is_missed; /* the followers see the leader's connections close */
    bool is_unmeasured;
};

static struct hand the_hand, *const hand = &the_hand;

static void slow_down(const struct setting *setting)
{
    unsigned slowed = 0;
    for (uint64_t id = 1; id <= setting->voters; id++) {
        if (hand_group(hand, id) != NULL && (setting->slow == 0 || slowed++ < setting->slow)) {
            hand->replicas[id].delay_ms = setting->round_trip_ms / (setting->slow == 0 ? 4 : 2);
            hand->replicas[id].sync_ms = setting->sync_ms;
        }
    }
}

/* Returns the time until a command is committed, or PATIENCE_MS. */
static unsigned wait_for_commit(void)
{
    uint64_t term = 0, index = 0;
    unsigned ms = 0;
    for (; ms < PATIENCE_MS; ms += 10) {
        uint64_t leader = hand_leader(hand);
        const struct raft_group *group = leader == 0 ? NULL : hand_group(hand, leader);
        if (group != NULL && raft_group_term(group) == term && raft_group_commit_index(group) >= index) {
            break;
        }
        if (group != NULL && raft_group_term(group) != term && raft_group_last_index(group) < HAND_LOG_MAX / 2 &&
            hand_submit(hand, leader, 1)) {
            term = raft_group_term(group);
            index = raft_group_last_index(group);
        }
        hand_run(hand, 10);
    }
    return ms;
}

static unsigned fail_over(const struct setting *setting, uint64_t seed)
{
    hand_open(hand, seed);
    hand->hides_delays = setting->is_unmeasured;
    uint64_t leader = hand_found(hand, setting->voters);
    if (setting->slow == 0) {
        slow_down(setting);
        hand_run(hand, 3000 + (unsigned)seed);
        leader = hand_leader(hand) == 0 ? leader : hand_leader(hand);
    }
    for (unsigned i = 0; i < setting->victims; i++) {
        hand_crash(hand, (leader - 1 + i) % setting->voters + 1);
    }
    slow_down(setting);
    for (uint64_t id = 1; id <= setting->voters; id++) {
        if (hand_group(hand, id) != NULL) {
            raft_group_miss(hand_group(hand, id), setting->is_missed);
        }
    }
    unsigned ms = wait_for_commit();
    hand_close(hand);
    return ms;
}

static unsigned slowest_failover_ms(struct setting setting)
{
    unsigned slowest_ms = 0;
    for (uint64_t seed = 1; seed <= SEEDS && slowest_ms < PATIENCE_MS; seed++) {
        setting.is_missed = seed % 2 == 0;
        unsigned ms = fail_over(&setting, seed);
        slowest_ms = MAX(slowest_ms, ms);
    }
    printf("%u voters, round trip %u ms, sync %u ms, guards off %#x: %u ms\n", setting.voters, setting.round_trip_ms,
           setting.sync_ms, raft_group_without, slowest_ms);
    return slowest_ms;
}

static unsigned slowest_without_guard_ms(unsigned guard, struct setting setting)
{
    raft_group_without = 1U << guard;
    unsigned ms = slowest_failover_ms(setting);
    raft_group_without = 0;
    return ms;
}

static void test_failover_takes_few_round_trips(void **state)
{
    (void)state;
    for (unsigned round_trip_ms = 100; round_trip_ms <= 900; round_trip_ms *= 3) {
        for (unsigned victims = 1; victims <= 2; victims++) {
            struct setting setting = {.voters = 2 * victims + 1, .victims = victims, .round_trip_ms = round_trip_ms};
            assert_in_range(slowest_failover_ms(setting), 1, 12 * round_trip_ms);
        }
    }
}

static void test_a_distant_voter_that_is_needed_is_waited_for(void **state)
{
    struct setting setting = {.voters = 5, .victims = 2, .round_trip_ms = 600, .slow = 1};
    (void)state;
    assert_in_range(slowest_failover_ms(setting), 1, 20 * setting.round_trip_ms);
}

static void test_failed_elections_back_off(void **state)
{
    struct setting setting = {.voters = 3, .victims = 1, .round_trip_ms = 600, .is_unmeasured = true};
    (void)state;
    assert_in_range(slowest_failover_ms(setting), 1, 40 * setting.round_trip_ms);
    assert_int_equal(slowest_without_guard_ms(22, setting), PATIENCE_MS);
}

static void test_failover_takes_few_syncs(void **state)
{
    (void)state;
    for (unsigned slow = 0; slow <= 1; slow++) {
        struct setting setting = {.voters = 3, .victims = 1, .sync_ms = 2000, .slow = slow};
        assert_in_range(slowest_failover_ms(setting), 1, 12 * setting.sync_ms);
    }
}

static void test_g15_a_new_leader_waits_for_distant_replies(void **state)
{
    (void)state;
    assert_int_equal(slowest_without_guard_ms(15, (struct setting){.voters = 3, .victims = 1, .round_trip_ms = 300}),
                     PATIENCE_MS);
}

static void test_g22_elections_wait_for_slow_disks(void **state)
{
    (void)state;
    assert_int_equal(slowest_without_guard_ms(22, (struct setting){.voters = 3, .victims = 1, .sync_ms = 2000}),
                     PATIENCE_MS);
}

/* The followers campaign half a timeout apart, which is too close if they have not measured the round trip yet. */
static void test_g23_distant_candidates_do_not_split_the_vote(void **state)
{
    struct setting setting = {.voters = 3, .victims = 1, .round_trip_ms = 300, .slow = 1, .is_unmeasured = true};
    (void)state;
    assert_true(slowest_failover_ms(setting) + 2 * setting.round_trip_ms < slowest_without_guard_ms(23, setting));
}

/* The candidate with precedence receives nothing, so it asks for pre-votes for ever. */
static void test_a_deaf_candidate_does_not_block_the_election(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        hand_open(hand, seed);
        uint64_t leader = hand_found(hand, 5), deaf = leader == 1 ? 2 : 1;
        hand_crash(hand, leader);
        for (uint64_t id = 1; id <= 5; id++) {
            hand->cut[id][deaf] = true;
        }
        assert_in_range(wait_for_commit(), 1, 6 * HAND_ELECTION_MS);
        hand_close(hand);
    }
}

static void test_failover_is_fast_again_after_a_slow_period(void **state)
{
    (void)state;
    hand_open(hand, 1);
    hand_crash(hand, hand_found(hand, 5));
    slow_down(&(struct setting){.voters = 5, .round_trip_ms = 900, .sync_ms = 1000});
    assert_in_range(wait_for_commit(), 2000, PATIENCE_MS - 1);
    hand_run(hand, 3000);
    slow_down(&(struct setting){.voters = 5});
    hand_run(hand, 3000);
    hand_crash(hand, hand_leader(hand));
    assert_in_range(wait_for_commit(), 1, 2 * HAND_ELECTION_MS + 20);
    hand_close(hand);
}

static void test_a_distant_transferee_is_waited_for(void **state)
{
    (void)state;
    hand_open(hand, 1);
    uint64_t leader = hand_found(hand, 3), distant = leader % 3 + 1, term = raft_group_term(hand_group(hand, leader));
    hand->replicas[distant].delay_ms = 150;
    hand_run(hand, 2000);
    assert_true(hand_submit(hand, leader, 1));
    assert_int_equal(raft_group_transfer(hand_group(hand, leader), distant, hand->now_ns), OK);
    for (unsigned ms = 0; ms < 2000; ms += 10) {
        assert_false(hand_submit(hand, leader, 1));
        hand_run(hand, 10);
    }
    assert_int_equal(hand_leader(hand), distant);
    assert_int_equal(raft_group_term(hand_group(hand, distant)), term + 1);
    hand_close(hand);
}

/* Its timer fires before it has sent or read anything. */
static void test_a_leader_does_not_step_down_for_its_own_stall(void **state)
{
    (void)state;
    hand_open(hand, 1);
    struct raft_group *leader = hand_group(hand, hand_found(hand, 3));
    hand->now_ns += 2LL * HAND_ELECTION_MS * 1000000;
    raft_group_tick(leader, hand->now_ns);
    assert_true(raft_group_is_leader(leader));
    hand_close(hand);
}

/* A voter of an earlier release keeps the configured timeout, and so does one that restarts. */
static void test_measured_timeouts_do_not_lengthen_the_lease(void **state)
{
    (void)state;
    for (unsigned round_trip_ms = 40; round_trip_ms <= 1000; round_trip_ms *= 5) {
        hand_open(hand, 1);
        hand_crash(hand, hand_found(hand, 3));
        slow_down(&(struct setting){.voters = 3, .round_trip_ms = round_trip_ms, .sync_ms = 500});
        assert_in_range(wait_for_commit(), 1, PATIENCE_MS - 1);
        const struct raft_group *leader = hand_group(hand, hand_leader(hand));
        int64_t lease_ms = (raft_group_lease_end_ns(leader) - raft_group_confirmed_ns(leader)) / 1000000;
        assert_in_range(lease_ms, 1, HAND_ELECTION_MS * 3 / 4 - 1);
        hand_close(hand);
    }
}

/* While the flag is raised node by node, the leader may be the only one with the long timeout. */
static void test_a_lease_ends_before_the_shortest_timeout_of_a_voter(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        hand_open(hand, seed);
        hand->replicas[1].election_ms = 10 * HAND_ELECTION_MS;
        uint64_t first = hand_found(hand, 3);
        hand_run(hand, 10 * HAND_ELECTION_MS);
        assert_int_equal(raft_group_transfer(hand_group(hand, first), 1, hand->now_ns), OK);
        hand_run(hand, HAND_ELECTION_MS);
        assert_true(hand_holds_lease(hand, 1));
        hand_isolate(hand, 1, true);
        if (seed % 2 == 0) {
            hand_crash(hand, 2);
            hand_start(hand, 2);
        }
        for (unsigned ms = 0; hand_leader(hand) <= 1; ms++) {
            assert_in_range(ms, 0, PATIENCE_MS);
            hand_run(hand, 1);
        }
        assert_false(hand_holds_lease(hand, 1));
        hand_close(hand);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_failover_takes_few_round_trips),
        cmocka_unit_test(test_a_distant_voter_that_is_needed_is_waited_for),
        cmocka_unit_test(test_failed_elections_back_off),
        cmocka_unit_test(test_failover_takes_few_syncs),
        cmocka_unit_test(test_g15_a_new_leader_waits_for_distant_replies),
        cmocka_unit_test(test_g22_elections_wait_for_slow_disks),
        cmocka_unit_test(test_g23_distant_candidates_do_not_split_the_vote),
        cmocka_unit_test(test_a_deaf_candidate_does_not_block_the_election),
        cmocka_unit_test(test_failover_is_fast_again_after_a_slow_period),
        cmocka_unit_test(test_a_distant_transferee_is_waited_for),
        cmocka_unit_test(test_a_leader_does_not_step_down_for_its_own_stall),
        cmocka_unit_test(test_measured_timeouts_do_not_lengthen_the_lease),
        cmocka_unit_test(test_a_lease_ends_before_the_shortest_timeout_of_a_voter),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
