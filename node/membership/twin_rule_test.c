/* Which of two processes of one node goes on, and which refusals a process believes. */
#include "node/membership/twin_rule.h"

#include "tests/support/test.h"

enum { IMAGE = 1, LOW = 11, HIGH = 21, HOUR_MS = 3600000 };

/* A single node, on a directory whose last write was the fifth of the run IMAGE. */
static struct link_hello single(uint64_t run, int64_t uptime_ms)
{
    return (struct link_hello){
        .run = run, .members = 1, .uptime_ms = uptime_ms, .writes = {{IMAGE, 5}}, .writes_len = 1};
}

static struct link_hello after_write(struct link_hello hello, uint64_t run)
{
    if (hello.writes[0].run != run) {
        memmove(hello.writes + 1, hello.writes, sizeof hello.writes - sizeof *hello.writes);
        hello.writes_len += hello.writes_len < LINK_RUNS;
        hello.writes[0].run = run;
    }
    hello.writes[0].count++;
    return hello;
}

static void assert_wins(struct link_hello winner, struct link_hello loser)
{
    for (int dialed = 0; dialed < 2; dialed++) {
        assert_false(twin_yields(&winner, &loser, (struct twin_meeting){dialed != 0, 5000}));
        assert_true(twin_yields(&loser, &winner, (struct twin_meeting){dialed == 0, 0}));
    }
}

static void test_writes_since_the_copy_beat_the_longer_run(void **state)
{
    (void)state;
    assert_wins(single(LOW, HOUR_MS), single(HIGH, 10));
    assert_wins(single(HIGH, HOUR_MS), single(LOW, 10));
    assert_wins(after_write(single(LOW, 10), 7), single(HIGH, HOUR_MS));     /* it has rebooted since */
    assert_wins(after_write(single(LOW, 10), IMAGE), single(HIGH, HOUR_MS)); /* it was copied while it ran */
    assert_wins(after_write(single(LOW, HOUR_MS), LOW), after_write(single(HIGH, 10), HIGH));
}

static void test_an_old_image_has_no_writes_of_its_own(void **state)
{
    (void)state;
    struct link_hello original = single(LOW, 10);
    for (uint64_t run = 100; run < 100 + 3 * LINK_RUNS; run++) {
        original = after_write(original, run);
        assert_wins(original, single(HIGH, HOUR_MS));
    }
}

/* Each sees a hello that is 400 ms old. */
static void test_a_near_tie_is_decided_in_time(void **state)
{
    (void)state;
    for (int64_t lead_ms = -1000; lead_ms <= 1000; lead_ms += 50) {
        const struct link_hello low = single(LOW, 5000 + lead_ms), high = single(HIGH, 5000);
        const struct link_hello old_low = single(LOW, low.uptime_ms - 400), old_high = single(HIGH, 4600);
        const struct twin_meeting first = {0}, later = {.contested_ms = 1000};
        assert_false(twin_yields(&low, &old_high, first) && twin_yields(&high, &old_low, first));
        assert_true(twin_yields(&low, &old_high, later) || twin_yields(&high, &old_low, later));
    }
}

static void test_who_is_no_rival(void **state)
{
    (void)state;
    const struct link_hello self = single(LOW, 10), with_writes = after_write(self, LOW);
    struct link_hello yielded = single(HIGH, HOUR_MS), grown = yielded;
    yielded.gave_way = true;
    assert_false(twin_yields(&self, &yielded, (struct twin_meeting){0}));
    grown.members = 3;
    assert_false(twin_yields(&self, &grown, (struct twin_meeting){0}));
    grown.has_leader = true;
    assert_wins(grown, self);
    assert_false(twin_yields(&with_writes, &grown, (struct twin_meeting){0}));
    assert_true(twin_yields(&with_writes, &grown, (struct twin_meeting){.dialed = true}));
}

static void test_only_a_member_of_the_own_history_is_believed(void **state)
{
    (void)state;
    assert_true(twin_believes((struct twin_refusal){.is_from_member = true}));
    assert_false(twin_believes((struct twin_refusal){.is_for_lost_log = true, .is_named = true}));
    assert_false(twin_believes((struct twin_refusal){.is_from_member = true, .is_established = true}));
    assert_true(
        twin_believes((struct twin_refusal){.is_from_member = true, .is_established = true, .is_for_lost_log = true}));
    assert_false(twin_believes((struct twin_refusal){.is_alone = true, .is_established = true}));
    assert_true(twin_believes((struct twin_refusal){.is_alone = true, .is_established = true, .is_named = true}));
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_writes_since_the_copy_beat_the_longer_run),
                                       cmocka_unit_test(test_an_old_image_has_no_writes_of_its_own),
                                       cmocka_unit_test(test_a_near_tie_is_decided_in_time),
                                       cmocka_unit_test(test_who_is_no_rival),
                                       cmocka_unit_test(test_only_a_member_of_the_own_history_is_believed)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
