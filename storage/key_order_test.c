/* key_order agrees with memcmp. Files that were written in that order depend on it. */
#include "storage/key_order.h"

#include "tests/support/test.h"

enum { LONGEST = 26 };

static int sign(int order)
{
    return (order > 0) - (order < 0);
}

/* The keys differ first at `at`, and the other way round behind it. */
static void compare_all_lengths(size_t at, uint8_t low, uint8_t high)
{
    uint8_t first[LONGEST], second[LONGEST];
    for (size_t i = 0; i < LONGEST; i++) {
        first[i] = i < at ? (uint8_t)(37 * i) : i == at ? low : 0xFF;
        second[i] = i < at ? first[i] : i == at ? high : 0;
    }
    for (size_t a_len = 0; a_len <= LONGEST; a_len++) {
        for (size_t b_len = 0; b_len <= LONGEST; b_len++) {
            struct bytes a = bytes_of(first, a_len), b = bytes_of(second, b_len);
            assert_int_equal(key_order(a, b), sign(bytes_cmp(a, b)));
            assert_int_equal(key_order(b, a), sign(bytes_cmp(b, a)));
        }
    }
}

static void test_it_is_the_order_of_memcmp(void **state)
{
    (void)state;
    for (size_t at = 0; at <= LONGEST; at++) {
        compare_all_lengths(at, 0, 1);
        compare_all_lengths(at, 0x7F, 0x80);
        compare_all_lengths(at, 0, 0xFF);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_it_is_the_order_of_memcmp)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
