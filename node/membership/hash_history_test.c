/* Histories have a recent index in common at any lag, and compare only there. */
#include "node/membership/hash_history.h"
#include "tests/support/test.h"

/* The rows are wrong at the indexes from `wrong` up to, but not including, `healed`. */
static struct hash_history history_of(uint64_t first, uint64_t last, uint64_t wrong, uint64_t healed)
{
    struct hash_history history = {0};
    for (uint64_t index = first; index <= last; index++) {
        hash_history_add(&history, index, index * 31 + (index >= wrong && index < healed));
    }
    return history;
}

static void test_any_lag_leaves_a_recent_common_index(void **state)
{
    (void)state;
    for (uint64_t slower = 1000; slower < 1600; slower++) {
        struct hash_history behind = history_of(1, slower, 0, 0), ahead = behind;
        for (uint64_t lag = 0; lag < 300; lag++) {
            bool differs;
            hash_history_add(&ahead, slower + lag, (slower + lag) * 31);
            assert_in_range(hash_history_compare(&behind, &ahead, &differs), slower - 2 * lag, slower);
            assert_false(differs);
        }
    }
}

static void test_the_newest_common_index_decides(void **state)
{
    struct hash_history sound = history_of(1, 101, 0, 0);
    struct hash_history wrong = history_of(1, 100, 100, 101), healed = history_of(1, 100, 1, 100);
    bool differs;
    (void)state;
    assert_int_equal(hash_history_compare(&sound, &wrong, &differs), 100);
    assert_true(differs);
    assert_int_equal(hash_history_compare(&sound, &healed, &differs), 100);
    assert_false(differs);
}

static void test_no_common_index_is_no_comparison(void **state)
{
    struct hash_history empty = history_of(0, 0, 0, 0), early = history_of(1, 50, 0, 0),
                        late = history_of(51, 99, 0, 0);
    bool differs;
    (void)state;
    assert_int_equal(hash_history_compare(&empty, &empty, &differs), 0);
    assert_int_equal(hash_history_compare(&early, &late, &differs), 0);
    assert_false(differs);
    assert_false(hash_history_has(&empty, 0, 0));
    assert_true(hash_history_has(&early, 50, 1550));
    assert_false(hash_history_has(&early, 50, 1551));
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_any_lag_leaves_a_recent_common_index),
                                       cmocka_unit_test(test_the_newest_common_index_decides),
                                       cmocka_unit_test(test_no_common_index_is_no_comparison)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
