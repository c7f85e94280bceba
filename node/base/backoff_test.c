/* Tests the backoff against its formula, and at the ends of its range. */
#include "node/base/backoff.h"

#include <sys/param.h>

#include "tests/support/test.h"

static void doubles_up_to_the_maximum(void **state)
{
    (void)state;
    for (int64_t first_ms = 0; first_ms < 20; first_ms++) {
        for (int64_t max_ms = 0; max_ms < 70; max_ms++) {
            for (int doublings = 0; doublings < 10; doublings++) {
                assert_int_equal(backoff_delay_ms(first_ms, doublings, max_ms), MIN(first_ms << doublings, max_ms));
            }
        }
    }
}

static void takes_any_number_of_doublings(void **state)
{
    (void)state;
    assert_int_equal(backoff_delay_ms(3, -1, 100), 3);
    assert_int_equal(backoff_delay_ms(0, INT64_MAX, 100), 0);
    assert_int_equal(backoff_delay_ms(3, INT64_MAX, INT64_MAX), INT64_MAX);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(doubles_up_to_the_maximum),
                                       cmocka_unit_test(takes_any_number_of_doublings)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
