/* Lines and watches on one worker, with a virtual clock. */
#include "tests/support/test.h"

#include "node/exec/reads/line_backoff.h"
#include "node/exec/reads/lines.h"
#include "node/partition/partition.h"

enum { MEMBERS = 6, PARTITIONS = 4 };

struct consumer {
    struct line_member member;
    bool is_woken, has_checked;
};

static struct {
    struct node node;
    struct partition system;
    struct node_worker worker;
    struct consumer consumers[MEMBERS];
    unsigned wakes, jobs[PARTITIONS];
} world;

static const struct id topic = {{1}};

static int64_t now_ms(struct clock *clock)
{
    (void)clock;
    return world.worker.worker.now_ms;
}

static int64_t now_ns(struct clock *clock)
{
    return now_ms(clock) * 1000000;
}

static void advance(int64_t ms)
{
    world.worker.worker.now_ms += ms;
    timers_run(&world.worker.worker.timers, world.worker.worker.now_ms);
}

static void on_turn(struct line_member *member)
{
    container_of(member, struct consumer, member)->is_woken = true;
    world.wakes++;
}

static void show(struct id id, unsigned partition)
{
    watch_notice(&world.node, partition, id_bytes(&id));
    watch_shown(&world.node);
}

static void touch(struct id id, unsigned partition)
{
    show(id, partition);
    watches_turn_end(&world.worker);
}

static struct line_member *member(size_t i)
{
    return &world.consumers[i].member;
}

static void report(size_t i, struct line_report report)
{
    world.consumers[i].is_woken = false;
    line_resume(member(i));
    member(i)->report = report;
    line_rest(member(i));
}

static void check(size_t i, enum line_outcome outcome)
{
    report(i, (struct line_report){.outcome = outcome});
}

/* A bit for each consumer. */
static unsigned woken(void)
{
    unsigned bits = 0;
    for (size_t i = 0; i < MEMBERS; i++) {
        bits |= (unsigned)world.consumers[i].is_woken << i;
    }
    return bits;
}

static void join(size_t i)
{
    world.consumers[i] = (struct consumer){.member.wake = on_turn};
    (void)line_join(&world.worker, member(i), topic, BYTES_LIT("group"));
}

/* Leaves, and joins the named line without checking. Returns whether that has existed. */
static bool enter(size_t i, struct bytes name, uint64_t checked, uint64_t heard)
{
    if (member(i)->line != NULL) {
        line_leave(member(i));
    }
    world.consumers[i] = (struct consumer){.member.wake = on_turn};
    const bool has_existed = line_join(&world.worker, member(i), topic, name);
    line_begin_first_check(member(i), checked, heard);
    return has_existed;
}

static void rest_empty(size_t i)
{
    member(i)->report.outcome = LINE_EMPTY;
    line_rest(member(i));
}

static int set_up(void **state)
{
    static struct clock clock = {now_ms, now_ns};
    static struct module *const modules[] = {&watch_module, &lines_module, NULL};
    (void)state;
    memset(&world, 0, sizeof world);
    world.node.clock = &clock;
    world.node.partitions = &world.system;
    world.node.workers = &world.worker;
    world.node.workers_len = 1;
    modules_create(&world.node, modules);
    worker_init(&world.worker.worker, 0, &clock, NULL);
    world.worker.node = &world.node;
    world.worker.commit_notices_said_ms = INT64_MAX / 2; /* there are no other nodes */
    world.worker.watches = watches_new();
    modules_worker_create(&world.worker);
    for (size_t i = 0; i < MEMBERS; i++) {
        join(i);
        check(i, LINE_EMPTY);
    }
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    for (size_t i = 0; i < MEMBERS; i++) {
        line_leave(member(i));
    }
    modules_worker_destroy(&world.worker);
    worker_stop(&world.worker.worker);
    (void)uv_run(&world.worker.worker.loop, UV_RUN_DEFAULT);
    worker_close(&world.worker.worker);
    watches_free(world.worker.watches);
    modules_destroy(&world.node);
    return 0;
}

static void test_a_touch_wakes_the_first_member_with_its_partition(void **state)
{
    (void)state;
    for (unsigned partition = 1; partition < PARTITIONS; partition++) {
        touch(topic, partition);
        assert_int_equal(woken(), 1);
        assert_int_equal(member(0)->turn.partitions, 1U << partition);
        check(0, LINE_EMPTY);
    }
    show(topic, 1);
    touch(topic, 2);
    assert_int_equal(member(0)->turn.partitions & 6, 6);
}

static void test_another_id_in_the_slot_wakes_nobody_and_hides_nothing(void **state)
{
    struct id other = {{2}};
    (void)state;
    for (uint64_t n = 0; watches_of(&world.worker, other) != watches_of(&world.worker, topic); n++) {
        other = id_make(1, 1, n);
    }
    touch(other, 1);
    assert_int_equal(woken(), 0);
    show(other, 1);
    show(topic, 2);
    touch(other, 1);
    assert_int_equal(woken(), 1);
    assert_int_equal(member(0)->turn.partitions & 4, 4);
}

static void test_a_stuck_member_loses_its_turn_and_slow_ones_come_to_rest(void **state)
{
    (void)state;
    touch(topic, 1);
    advance(LINE_TURN_MS);
    assert_int_equal(woken(), 3);
    advance(LINE_TURN_MS);
    check(1, LINE_EMPTY);
    advance(60000);
    assert_int_equal(woken(), 1);
}

static void test_a_shared_turn_is_not_shared_again(void **state)
{
    (void)state;
    touch(topic, 1);
    line_share_turn(member(0), 3);
    assert_int_equal(woken(), 7);
    check(0, LINE_EMPTY);
    line_share_turn(member(1), 3);
    assert_int_equal(woken(), 6);
}

static void test_a_partition_that_was_down_is_offered_again(void **state)
{
    (void)state;
    touch(topic, 2);
    report(0, (struct line_report){.outcome = LINE_EMPTY, .unchecked = 4});
    advance(LINE_TURN_MS);
    assert_int_equal(woken(), 1);
    assert_int_equal(member(0)->turn.partitions, 4);
}

static void test_blocked_members_cost_one_check_for_a_touch(void **state)
{
    (void)state;
    for (size_t i = 0; i < MEMBERS; i++) {
        check(i, LINE_BLOCKED);
    }
    touch(topic, 1);
    check(0, LINE_BLOCKED);
    advance(60000);
    assert_int_equal(world.wakes, 1);
}

static void look(struct line_member *member, uint64_t partitions)
{
    uint64_t remaining = 0;
    for (unsigned partition = 0; partition < PARTITIONS; partition++) {
        remaining |= world.jobs[partition] > 0 ? partitions & stream_partition_bit(partition) : 0;
    }
    line_narrow(member, remaining);
    if (remaining != 0) {
        line_share_turn(member, world.jobs[__builtin_ctzll(remaining)]-- / 2);
    } else {
        member->report.outcome = LINE_EMPTY;
    }
}

/* Half a check, so that touches can come between a consumer's read and its report. One that gets a job stays away. */
static void step(struct consumer *consumer)
{
    struct line_member *member = &consumer->member;
    if (consumer->has_checked) {
        consumer->has_checked = false;
        line_rest(member);
    } else if (consumer->is_woken) {
        consumer->is_woken = false;
        consumer->has_checked = true;
        line_resume(member);
        look(member, member->turn.partitions);
    }
}

static void assert_jobs_are_covered(void)
{
    uint64_t covered = 0;
    bool has_sleeper = false;
    for (size_t i = 0; i < MEMBERS; i++) {
        has_sleeper |= member(i)->state == MEMBER_SLEEPING;
        if (member(i)->state == MEMBER_HAS_TURN) {
            assert_true(world.consumers[i].is_woken || world.consumers[i].has_checked);
            covered |= member(i)->turn.partitions;
        }
    }
    for (unsigned partition = 0; has_sleeper && partition < PARTITIONS; partition++) {
        assert_true(world.jobs[partition] == 0 || (covered >> partition & 1) != 0);
    }
}

static void test_nobody_sleeps_beside_a_job_that_no_turn_covers(void **state)
{
    struct random random;
    (void)state;
    random_init_seed(&random, test_seed(__func__));
    for (int n = test_runs(200000); n > 0; n--) {
        size_t i = below(&random, MEMBERS);
        unsigned choice = (unsigned)below(&random, 100), partition = (unsigned)below(&random, PARTITIONS);
        if (choice < 4) {
            world.jobs[partition] += choice;
            touch(topic, partition);
        } else if (choice < 10) {
            assert_true(enter(i, BYTES_LIT("group"), 0, 0));
            world.consumers[i].has_checked = true;
            look(member(i), line_candidates(member(i)->line));
        } else if (choice < 16) {
            line_leave(member(i));
            join(i);
            world.consumers[i].is_woken = true;
        } else if (choice < 18) {
            advance(LINE_TURN_MS);
        } else if (choice < 20 && world.consumers[i].has_checked) {
            member(i)->report.outcome = LINE_BLOCKED;
        } else {
            step(&world.consumers[i]);
        }
        assert_jobs_are_covered();
    }
}

static void test_a_line_collects_touches_for_a_while_after_its_last_member(void **state)
{
    (void)state;
    assert_false(enter(0, BYTES_LIT("lone"), 0, 0));
    assert_int_equal(line_candidates(member(0)->line), UINT64_MAX);
    line_narrow(member(0), 2);
    line_leave(member(0));
    touch(topic, 3);
    advance(LINE_LINGER_MS - 1);
    assert_true(enter(0, BYTES_LIT("lone"), 0, 0));
    assert_int_equal(member(0)->turn.partitions, 2 | 8);
    rest_empty(0);
    advance(10 * LINE_LINGER_MS);
    assert_true(enter(0, BYTES_LIT("lone"), 0, 0));
    assert_int_equal(line_candidates(member(0)->line), 0);
    line_leave(member(0));
    advance(LINE_LINGER_MS);
    assert_false(enter(0, BYTES_LIT("lone"), 0, 0));
}

static void test_a_newcomer_checks_all_partitions_now_and_then(void **state)
{
    (void)state;
    advance(LINE_SWEEP_MS);
    assert_true(enter(0, BYTES_LIT("group"), 0, 0));
    assert_int_equal(member(0)->turn.partitions, UINT64_MAX);
    rest_empty(0);
    assert_true(enter(0, BYTES_LIT("group"), 0, 0));
    assert_int_equal(member(0)->state, MEMBER_ACTIVE);
}

static void test_a_newcomer_s_own_check_counts_unless_a_touch_may_have_followed(void **state)
{
    (void)state;
    assert_false(enter(0, BYTES_LIT("lone"), 0, 4));
    rest_empty(0);
    assert_int_equal(member(0)->state, MEMBER_HAS_TURN);
    assert_int_equal(member(0)->turn.partitions, 4);
    touch(topic, 1);
    touch(topic, 3);
    assert_true(enter(0, BYTES_LIT("lone"), 2 | 4, 4));
    assert_int_equal(member(0)->turn.partitions, 4 | 8);
}

static void test_a_newcomer_sees_the_turns_of_others_and_is_not_delayed(void **state)
{
    (void)state;
    touch(topic, 1);
    line_resume(member(1));
    line_end_race(member(1), false);
    rest_empty(1);
    touch(topic, 2);
    assert_int_equal(woken(), 1);
    assert_true(enter(5, BYTES_LIT("group"), 0, 0));
    assert_int_equal(line_candidates(member(5)->line), 2 | 4);
}

static void test_the_oldest_of_too_many_lingering_lines_is_closed(void **state)
{
    (void)state;
    for (unsigned name = 0; name <= LINES_LINGERING_MAX + 1; name++) {
        assert_false(enter(0, bytes_of(&name, sizeof name), 0, 0));
    }
    assert_true(enter(0, bytes_of(&(unsigned){2}, sizeof(unsigned)), 0, 0));
    assert_false(enter(0, bytes_of(&(unsigned){1}, sizeof(unsigned)), 0, 0));
}

static void test_nothing_is_foretold_to_a_worker_whose_line_only_lingers(void **state)
{
    struct node_worker other = {.node = &world.node};
    (void)state;
    for (size_t i = 0; i < MEMBERS; i++) {
        assert_true(enter(i, BYTES_LIT("group"), 0, 0));
    }
    assert_ptr_equal(watch_other_worker(&other, topic), &world.worker);
    for (size_t i = 0; i < MEMBERS; i++) {
        line_leave(member(i));
    }
    assert_null(watch_other_worker(&other, topic));
    for (size_t i = 0; i < MEMBERS; i++) {
        join(i);
    }
}

static void race(size_t i, bool has_won)
{
    line_resume(member(i));
    line_end_race(member(i), has_won);
    check(i, LINE_EMPTY);
}

static void test_a_line_that_loses_backs_off_for_a_bounded_time_until_it_wins(void **state)
{
    (void)state;
    for (int i = 0; i < 20; i++) {
        race(0, false);
    }
    touch(topic, 1);
    for (int ms = 0; woken() == 0; ms++) {
        assert_true(ms < 3 * LINE_WINDOW_MS_MAX);
        touch(topic, 2);
        advance(1);
    }
    assert_int_equal(member(0)->turn.cause, LINE_PASSED);
    assert_int_equal(member(0)->turn.partitions, stream_partition_bit(1) | stream_partition_bit(2));
    for (int i = 0; i < 20; i++) {
        race(0, true);
    }
    touch(topic, 1);
    assert_int_equal(woken(), 1);
}

static void test_a_line_does_not_back_off_from_its_own_members(void **state)
{
    (void)state;
    line_resume(member(1));
    race(0, true);
    line_end_race(member(1), false);
    touch(topic, 1);
    assert_int_equal(woken(), 1);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {TEST(test_a_touch_wakes_the_first_member_with_its_partition),
                                       TEST(test_another_id_in_the_slot_wakes_nobody_and_hides_nothing),
                                       TEST(test_a_stuck_member_loses_its_turn_and_slow_ones_come_to_rest),
                                       TEST(test_a_shared_turn_is_not_shared_again),
                                       TEST(test_a_line_that_loses_backs_off_for_a_bounded_time_until_it_wins),
                                       TEST(test_a_line_does_not_back_off_from_its_own_members),
                                       TEST(test_a_partition_that_was_down_is_offered_again),
                                       TEST(test_a_line_collects_touches_for_a_while_after_its_last_member),
                                       TEST(test_a_newcomer_s_own_check_counts_unless_a_touch_may_have_followed),
                                       TEST(test_a_newcomer_sees_the_turns_of_others_and_is_not_delayed),
                                       TEST(test_the_oldest_of_too_many_lingering_lines_is_closed),
                                       TEST(test_nothing_is_foretold_to_a_worker_whose_line_only_lingers),
                                       TEST(test_a_newcomer_checks_all_partitions_now_and_then),
                                       TEST(test_blocked_members_cost_one_check_for_a_touch),
                                       TEST(test_nobody_sleeps_beside_a_job_that_no_turn_covers)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
