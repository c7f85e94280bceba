/* One process for one node: the members refuse a copied data directory, and one that was set back, but not a
 * restart. */
#include "node/peers/runs.h"

#include "actors/system/system.h"
#include "tests/support/model_rows.h"
#include "tests/support/test.h"

enum { REPLICA = 7, ONE = 1, TWO = 2, SECOND_TICKS = 10 };

/* A process of the node: its run, the number of runs that it counts, and the runs before it. */
static struct link_hello process(uint64_t run, uint64_t number, uint64_t before, uint64_t earlier)
{
    struct link_hello hello = {.run = run, .run_number = number, .runs_before = {before, earlier}};
    uint64_t replica = REPLICA;
    hello.runs_before_len = (before != 0 ? 1U : 0U) + (earlier != 0 ? 1U : 0U);
    memcpy(hello.node.b + 8, &replica, sizeof replica);
    return hello;
}

static bool is_welcome(struct runs *runs, struct link_hello hello, int64_t now_ms)
{
    char why[LINK_REASON_BYTES] = "";
    enum err err = runs_meet(runs, &hello, now_ms, why);
    assert_true((err == OK) == (why[0] == 0));
    return err == OK;
}

static void test_a_copy_is_told_from_a_restart(void **state)
{
    (void)state;
    struct runs *runs = runs_new();
    runs_learn(runs, REPLICA, 50, 5, 0);
    assert_true(is_welcome(runs, process(50, 5, 40, 0), 0));
    assert_true(is_welcome(runs, process(60, 6, 50, 40), 0)); /* started again */
    assert_true(is_welcome(runs, process(61, 6, 60, 50), 0)); /* again, before the last run was written down */
    runs_learn(runs, REPLICA, 61, 6, 0);
    assert_false(is_welcome(runs, process(62, 6, 50, 40), 0)); /* a copy from earlier, however often it starts */
    assert_false(is_welcome(runs, process(63, 6, 62, 50), 0));
    assert_false(is_welcome(runs, process(31, 4, 30, 20), 0)); /* set back to an old snapshot */
    assert_true(is_welcome(runs, process(90, 9, 80, 70), 0));  /* this member was away; the log will decide */
    assert_true(is_welcome(runs, process(1, 0, 0, 0), 0));     /* it only asks a question */
    runs_free(runs);
}

/* A snapshot of a machine that was taken while the node ran. The node then went on in the same run. */
static void test_a_directory_that_was_set_back_within_a_run_holds_too_little(void **state)
{
    (void)state;
    struct runs *runs = runs_new();
    struct link_hello back = process(60, 6, 50, 40), restarted = process(61, 6, 50, 40), late = process(90, 9, 80, 70);
    runs_learn(runs, REPLICA, 50, 5, 1000);
    back.begins_at = 999;
    restarted.begins_at = 1000;
    late.begins_at = 10;
    assert_false(is_welcome(runs, back, 0));
    assert_false(is_welcome(runs, late, 0));
    assert_true(is_welcome(runs, restarted, 0));
    assert_true(is_welcome(runs, process(50, 5, 40, 0), 60000)); /* that run itself: it had fewer at its start */
    assert_true(is_welcome(runs, restarted, 120000));
    runs_hear_self(runs, &restarted, (struct run_progress){0}, 120000);
    runs_confirm(runs, NULL, 0, 120000);
    runs_forgot(runs, REPLICA); /* it was set back by less; a leader notices that */
    assert_false(is_welcome(runs, restarted, 120001));
    runs_free(runs);
}

struct listener {
    struct runs *runs;
    uint64_t from;
};

static void pass_report(void *ctx, const struct run_report *report)
{
    const struct listener *listener = ctx;
    runs_hear(listener->runs, listener->from, report, 0);
}

static void tell(struct runs *runs, uint64_t replica, struct runs *to)
{
    (void)runs_reports(runs, 0, pass_report, &(struct listener){to, replica});
}

static void confirm(struct runs *runs, uint64_t witness)
{
    runs_confirm(runs, &witness, 1, 0);
}

static void hear(struct runs *runs, struct link_hello hello, uint64_t start, uint64_t now)
{
    runs_hear_self(runs, &hello, (struct run_progress){start, now}, 0);
}

static bool trusts(struct runs *runs, uint64_t run)
{
    return runs_trusts(runs, REPLICA, run, 0);
}

/* A member whose log has run 50 of the node. */
static struct runs *member(void)
{
    struct runs *runs = runs_new();
    runs_learn(runs, REPLICA, 50, 5, 0);
    return runs;
}

/* Two copies of one directory start at the same time, and each finds another member first. Tries every order of the
 * first steps of both members. */
static void test_of_two_that_start_at_once_only_one_is_ever_trusted(void **state)
{
    (void)state;
    enum { STEPS = 6 };
    struct link_hello a = process(60, 6, 50, 0), b = process(61, 6, 50, 0);
    for (unsigned order = 0; order < 1U << 2 * STEPS; order++) {
        struct runs *one = member(), *two = member();
        hear(one, a, 0, 0);
        hear(two, b, 0, 0);
        assert_false(is_welcome(one, b, 0) || trusts(one, a.run));
        for (unsigned step = 0; step < STEPS + 8; step++) {
            switch (step < STEPS ? order >> 2 * step & 3 : step % 4) {
            case 0: tell(one, ONE, two); break;
            case 1: tell(two, TWO, one); break;
            case 2: confirm(one, TWO); break;
            default: confirm(two, ONE); break;
            }
            assert_false(trusts(one, b.run) || trusts(two, b.run));
        }
        assert_true(trusts(one, a.run) && trusts(two, a.run));
        assert_false(is_welcome(two, b, 0));
        assert_true(is_welcome(two, b, 60000)); /* no news of the other run for long, and it was never written down */
        runs_free(one);
        runs_free(two);
    }
}

static void test_a_confirmed_run_is_not_given_up_for_a_lower_one(void **state)
{
    (void)state;
    struct runs *one = member(), *two = member();
    hear(one, process(61, 6, 50, 0), 0, 0);
    runs_confirm(one, NULL, 0, 0); /* the other member is down */
    hear(two, process(60, 6, 50, 0), 0, 0);
    tell(two, TWO, one);
    tell(one, ONE, two);
    confirm(two, ONE);
    assert_true(trusts(one, 61) && trusts(two, 61));
    assert_false(trusts(one, 60) || trusts(two, 60));
    runs_free(one);
    runs_free(two);
}

static void test_a_new_run_is_refused_while_the_last_one_lives(void **state)
{
    (void)state;
    struct link_hello original = process(50, 5, 40, 0), next = process(60, 6, 50, 40);
    for (int lives = 0; lives < 2; lives++) {
        struct runs *runs = member();
        runs_link(runs, &(struct run_link){REPLICA, 50}, 1);
        for (int tick = 0; tick < 2 * SECOND_TICKS; tick++) {
            assert_false(is_welcome(runs, next, 0));
            if (lives) {
                hear(runs, original, 0, 0);
            }
            runs_tick(runs);
        }
        assert_true(trusts(runs, 50));
        runs_link(runs, NULL, 0); /* after a power failure the link breaks late */
        assert_int_equal(is_welcome(runs, next, 0), !lives);
        runs_free(runs);
    }
}

static void test_a_run_that_starts_with_less_progress_is_never_trusted(void **state)
{
    (void)state;
    struct runs *knows = member(), *restarted = member();
    struct link_hello stale = process(60, 6, 50, 40), whole = process(61, 6, 50, 40);
    hear(knows, process(50, 5, 40, 0), 0, 100);
    hear(restarted, stale, 99, 0);
    tell(restarted, TWO, knows);
    tell(knows, ONE, restarted);
    confirm(restarted, ONE);
    assert_false(trusts(restarted, stale.run) || is_welcome(knows, stale, 0));
    hear(knows, whole, 100, 0);
    runs_confirm(knows, NULL, 0, 0);
    assert_true(trusts(knows, whole.run));
    runs_free(knows);
    runs_free(restarted);
}

static void test_a_restart_waits_only_for_witnesses_that_answer(void **state)
{
    (void)state;
    struct runs *runs = member(), *ahead = member();
    hear(runs, process(60, 6, 50, 40), 0, 0);
    for (int tick = 0; tick < SECOND_TICKS; tick++) {
        confirm(runs, TWO);
        assert_false(trusts(runs, 60));
        runs_tick(runs);
    }
    confirm(runs, TWO);
    assert_true(trusts(runs, 60));
    hear(runs, process(70, 7, 60, 50), 0, 0);
    runs_learn(ahead, REPLICA, 70, 7, 0); /* a witness that has the run in its log agrees too */
    tell(runs, ONE, ahead);
    tell(ahead, TWO, runs);
    confirm(runs, TWO);
    assert_true(trusts(runs, 70));
    runs_free(runs);
    runs_free(ahead);
}

/* The peer has recorded a run of its own in the log of a cloned cluster. */
static void test_a_run_that_another_log_has_counted_takes_no_absent_nodes_place(void **state)
{
    (void)state;
    struct runs *runs = member(), *behind = member();
    struct link_hello clone = process(70, 7, 60, 50);
    struct run_refusal refusal;
    char why[LINK_REASON_BYTES], reason[2 * LINK_REASON_BYTES];
    runs_note_current(runs, true, 0);
    assert_int_equal(runs_meet(runs, &clone, 1000, why), ERR_FORBIDDEN);
    assert_false(runs_names_copy(why)); /* run 60 may be applied in a moment */
    assert_int_equal(runs_meet(runs, &clone, 5000, why), ERR_FORBIDDEN);
    (void)snprintf(reason, sizeof reason, LINK_REFUSED "%s", why);
    assert_true(runs_read_refusal(reason, &refusal) && !refusal.is_for_lost_log && !runs_read_refusal(why, &refusal));
    assert_true(is_welcome(runs, process(61, 6, 50, 40), 5000));

    assert_true(is_welcome(behind, clone, 0));
    assert_true(runs_distrust(behind, clone.run));
    assert_false(is_welcome(behind, clone, 0));
    assert_true(is_welcome(behind, process(61, 6, 50, 40), 0));
    runs_free(runs);
    runs_free(behind);
}

static enum err hold(struct model_rows *rows, uint64_t replica, int64_t run, int64_t before, int64_t holds)
{
    struct command_context ctx = {.rows = &rows->rows};
    struct reply reply = {0};
    struct run_in in = {
        .replica = bytes_of(&replica, sizeof replica), .run = run, .before = bytes_of(&before, 8), .holds = holds};
    return system_run_reduce(&ctx, &in, &reply);
}

static enum err put(struct model_rows *rows, uint64_t replica, int64_t run, int64_t before)
{
    return hold(rows, replica, run, before, 0);
}

static void test_the_log_takes_successors_alone(void **state)
{
    (void)state;
    struct model_rows rows;
    struct bytes value;
    uint64_t gone = 8, replica = REPLICA;
    struct run_row row = {0};
    model_rows_init(&rows);
    assert_int_equal(put(&rows, REPLICA, 10, 0), OK);
    assert_int_equal(put(&rows, REPLICA, 10, 0), OK); /* written twice */
    assert_int_equal(put(&rows, REPLICA, 20, 10), OK);
    assert_int_equal(put(&rows, REPLICA, 21, 10), ERR_CONFLICT);
    assert_int_equal(rows_get(&rows.rows, TABLE_RUNS, bytes_of(&replica, sizeof replica), &value), OK);
    assert_int_equal(field_unpack(run_row_fields, value, &row), OK);
    assert_int_equal(row.run, 20);
    assert_int_equal(row.number, 2);
    assert_int_equal(hold(&rows, REPLICA, 20, 10, 500), OK);
    assert_int_equal(hold(&rows, REPLICA, 20, 10, 400), OK); /* late */
    assert_int_equal(hold(&rows, REPLICA, 30, 20, 499), ERR_CONFLICT);
    assert_int_equal(hold(&rows, REPLICA, 30, 20, 500), OK);
    assert_int_equal(rows_put(&rows.rows, TABLE_RETIRED, bytes_of(&gone, sizeof gone), BYTES_LIT("then")), OK);
    assert_int_equal(put(&rows, gone, 10, 0), ERR_CONFLICT);
    model_rows_close(&rows);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_copy_is_told_from_a_restart),
        cmocka_unit_test(test_a_directory_that_was_set_back_within_a_run_holds_too_little),
        cmocka_unit_test(test_of_two_that_start_at_once_only_one_is_ever_trusted),
        cmocka_unit_test(test_a_confirmed_run_is_not_given_up_for_a_lower_one),
        cmocka_unit_test(test_a_new_run_is_refused_while_the_last_one_lives),
        cmocka_unit_test(test_a_run_that_starts_with_less_progress_is_never_trusted),
        cmocka_unit_test(test_a_restart_waits_only_for_witnesses_that_answer),
        cmocka_unit_test(test_a_run_that_another_log_has_counted_takes_no_absent_nodes_place),
        cmocka_unit_test(test_the_log_takes_successors_alone)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
