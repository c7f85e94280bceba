/* What a node writes down of its outages, and what several nodes know together. */
#include "node/admin/outages.h"

#include "tests/support/test.h"

enum { S = 1000 };

/* A node that looks once a second, from a date on. */
static int64_t run(struct outages *node, int64_t now_ms, int64_t seconds, const char *why)
{
    for (int64_t i = 0; i < seconds; i++) {
        (void)outages_look(node, now_ms, node->run_ms == 0 ? 0 : S, why);
        node->run_ms += node->run_ms == 0; /* a process that has looked once */
        now_ms += S;
    }
    return now_ms;
}

static void restart(struct outages *node, int64_t seen_ms)
{
    struct buf packed = {0};
    outages_pack(node, &packed);
    assert_int_equal(outages_unpack(buf_bytes(&packed), node), OK);
    outages_end(node, seen_ms, "ended unexpectedly");
    buf_free(&packed);
}

static void assert_outage(const struct outage *outage, int64_t from_ms, int64_t to_ms, const char *why)
{
    assert_int_equal(outage->from_ms, from_ms);
    assert_int_equal(outage->to_ms, to_ms);
    assert_string_equal(outage->why, why);
}

static void test_a_node_that_was_killed_knows_for_how_long(void **state)
{
    struct outages node = {0};
    int64_t now_ms = run(&node, 100 * S, 10, NULL);
    (void)state;
    restart(&node, now_ms); /* the file's time is later than what is in the file */
    now_ms = run(&node, now_ms + 60 * S, 3, "leaders");
    now_ms = run(&node, now_ms, 5, NULL);
    assert_int_equal(node.len, 1);
    assert_outage(&node.list[0], 110 * S, 173 * S, "ended unexpectedly"); /* the start belongs to it */
    assert_int_equal(node.up_ms, 10 * S + 7 * S);
    assert_int_equal(node.took_ms, 10 * S + 4 * S);
}

static void test_reasons_of_a_running_node_are_told_apart(void **state)
{
    struct outages node = {0};
    int64_t now_ms = run(&node, 100 * S, 40, NULL);
    (void)state;
    now_ms = run(&node, now_ms, 5, "leaders");
    now_ms = run(&node, now_ms, 5, "disk");
    now_ms = run(&node, now_ms, 1, NULL);
    assert_true(outages_look(&node, now_ms + 60 * S, 60 * S, NULL));
    assert_int_equal(node.len, 3);
    assert_outage(&node.list[0], 140 * S, 145 * S, "leaders");
    assert_outage(&node.list[1], 145 * S, 150 * S, "disk");
    assert_outage(&node.list[2], 150 * S, 211 * S, "stood still");
}

static void test_the_oldest_outages_are_forgotten_and_not_their_sums(void **state)
{
    struct outages node = {0}, copy = {0};
    struct buf packed = {0};
    int64_t now_ms = 100 * S;
    (void)state;
    for (unsigned i = 0; i < OUTAGES + 20; i++) {
        now_ms = run(&node, now_ms, 1, NULL);
        now_ms = run(&node, now_ms, 1, "leaders");
    }
    assert_int_equal(node.len, OUTAGES);
    assert_int_equal(node.took_ms, (OUTAGES + 20) * S);
    assert_int_equal(node.forgotten_ms, node.list[0].from_ms - S);
    outages_pack(&node, &packed);
    assert_int_equal(outages_unpack(buf_bytes(&packed), &copy), OK);
    copy.run_ms = node.run_ms;
    assert_memory_equal(&node, &copy, sizeof node);
    assert_int_equal(outages_unpack(bytes_of("\xc1", 1), &copy), ERR_CORRUPT);
    buf_free(&packed);
}

static void test_a_cluster_is_out_while_no_node_takes_writes(void **state)
{
    struct outages nodes[3] = {{0}};
    struct outage common[OUTAGES];
    int64_t since_ms, out_ms;
    (void)state;
    for (unsigned i = 0; i < 3; i++) { /* the third joins later; each is restarted alone, then two are gone */
        int64_t now_ms = run(&nodes[i], (100 + (i == 2 ? 50 : 0)) * S, 100 - (i == 2 ? 50 : 0), NULL);
        now_ms = run(&nodes[i], now_ms + 10 * S * i, 0, NULL);
        (void)outages_look(&nodes[i], 200 * S + 10 * S * i, S, "serving");
        (void)run(&nodes[i], 205 * S + 10 * S * i, 300 - 205 - 10 * i, NULL);
    }
    outages_end(&nodes[1], 300 * S, outages_stopped);
    outages_end(&nodes[1], 300 * S, "ended unexpectedly"); /* the next start finds it so */
    outages_end(&nodes[2], 310 * S, "stopped");
    (void)run(&nodes[0], 300 * S, 15, NULL);
    (void)run(&nodes[0], 315 * S, 35, "leaders");
    (void)run(&nodes[0], 350 * S, 50, NULL);
    assert_int_equal(outages_common(nodes, 3, 400 * S, common, OUTAGES, &since_ms, &out_ms), 1);
    assert_outage(&common[0], 315 * S, 350 * S, "leaders");
    assert_int_equal(since_ms, 100 * S);
    assert_int_equal(out_ms, 35 * S);
    assert_int_equal(outages_common(nodes + 1, 2, 400 * S, common, OUTAGES, &since_ms, &out_ms), 1);
    assert_outage(&common[0], 310 * S, 400 * S, "stopped"); /* they still are */
    assert_int_equal(outages_common(nodes, 0, 400 * S, common, OUTAGES, &since_ms, &out_ms), 0);
    assert_int_equal(since_ms, 400 * S);
}

static void test_a_late_first_readiness_is_a_change_to_save(void **state)
{
    struct outages node = {0};
    (void)state;
    assert_false(outages_look(&node, 100 * S, 0, "leaders"));
    assert_true(outages_look(&node, 101 * S, S, NULL));
    assert_false(outages_look(&node, 102 * S, S, NULL));
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_a_node_that_was_killed_knows_for_how_long),
                                       cmocka_unit_test(test_a_late_first_readiness_is_a_change_to_save),
                                       cmocka_unit_test(test_reasons_of_a_running_node_are_told_apart),
                                       cmocka_unit_test(test_the_oldest_outages_are_forgotten_and_not_their_sums),
                                       cmocka_unit_test(test_a_cluster_is_out_while_no_node_takes_writes)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
