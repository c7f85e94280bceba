/* The ledger's bound, and writes that arrive during a pass. */
#include "node/exec/writes/usage_ledger.h"

#include "tests/support/test.h"

static struct ledger_counts *topics_of(struct usage_ledger *ledger, int64_t account)
{
    return &ledger_entry(ledger, id_make(1000, 1, (uint64_t)account))->of[USAGE_TOPICS];
}

static void test_a_pass_replaces_only_what_was_admitted_before_it(void **state)
{
    (void)state;
    struct usage_ledger ledger = {0};
    struct account_usage largest[2];
    ledger_init(&ledger);
    topics_of(&ledger, 1)->admitted += 100;
    topics_of(&ledger, 2)->admitted += 100;
    topics_of(&ledger, 1)->in_flight += 10;
    ledger_begin_pass(&ledger, USAGE_TOPICS);
    topics_of(&ledger, 1)->found += 20;
    topics_of(&ledger, 1)->admitted += 3;
    assert_int_equal(ledger_largest(&ledger, largest, 2), 2);
    assert_int_equal(largest[0].total, 103);
    ledger_end_pass(&ledger, USAGE_TOPICS, true);
    assert_int_equal(ledger_largest(&ledger, largest, 2), 1);
    assert_int_equal(largest[0].total, 33);
    ledger_close(&ledger);
}

static void test_many_small_accounts_do_not_displace_the_largest(void **state)
{
    (void)state;
    struct usage_ledger ledger = {0};
    struct account_usage largest[50];
    ledger_init(&ledger);
    for (int64_t n = 1; n <= 60000; n++) {
        topics_of(&ledger, n)->found += n % 1000 == 0 ? n : 100;
        assert_true(ledger.accounts.len <= LEDGER_ACCOUNTS_MAX);
    }
    ledger_end_pass(&ledger, USAGE_TOPICS, true);
    assert_int_equal(ledger_largest(&ledger, largest, ARRAY_LEN(largest)), ARRAY_LEN(largest));
    for (size_t i = 0; i < ARRAY_LEN(largest); i++) {
        assert_int_equal(largest[i].total, 60000 - 1000 * i);
    }
    ledger_close(&ledger);
}

static int64_t measured_after_pass(struct usage_ledger *ledger, int64_t found, bool is_complete)
{
    ledger_begin_pass(ledger, USAGE_TOPICS);
    topics_of(ledger, 1)->found += found;
    ledger_end_pass(ledger, USAGE_TOPICS, is_complete);
    return topics_of(ledger, 1)->measured;
}

static void test_a_partition_that_is_down_counts_as_last_measured(void **state)
{
    (void)state;
    struct usage_ledger ledger = {0};
    ledger_init(&ledger);
    assert_int_equal(measured_after_pass(&ledger, 100, true), 100);
    assert_int_equal(measured_after_pass(&ledger, 30, false), 100);
    assert_int_equal(measured_after_pass(&ledger, 10, false), 80); /* deleting elsewhere still frees quota */
    assert_int_equal(measured_after_pass(&ledger, 50, false), 120);
    assert_int_equal(measured_after_pass(&ledger, 60, true), 60);
    ledger_close(&ledger);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_a_pass_replaces_only_what_was_admitted_before_it),
                                       cmocka_unit_test(test_a_partition_that_is_down_counts_as_last_measured),
                                       cmocka_unit_test(test_many_small_accounts_do_not_displace_the_largest)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
