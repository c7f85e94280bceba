/* The quota that a reduced map implies. tests/e2e/operations/platforms_test.py starts nodes with little address space.
 */
#include "storage/map_size.h"

#include "node/base/limits.h"
#include "tests/support/test.h"

static void test_only_a_reduced_map_lowers_the_quota(void **state)
{
    (void)state;
    const uint64_t gib = 1ULL << 30;
    assert_int_equal(map_size_quota(LIMIT_MAP_BYTES, 0), 0);
    assert_int_equal(map_size_quota(LIMIT_MAP_BYTES, LIMIT_MAP_BYTES), LIMIT_MAP_BYTES);
    assert_int_equal(map_size_quota(8 * gib, 0), 7 * gib);
    assert_int_equal(map_size_quota(8 * gib, 100 * gib), 7 * gib);
    assert_int_equal(map_size_quota(8 * gib, gib), gib);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_only_a_reduced_map_lowers_the_quota)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
