/* Zones are opened once each. */
#include "actors/calendar/zones.h"
#include "tests/support/test.h"

static void test_a_zone_is_opened_once(void **state)
{
    static const char *const names[] = {"", "Europe/Paris", "Europe/Berlin", "America/New_York", "Asia/Tokyo"};
    const struct zone *first[ARRAY_LEN(names)];
    struct zones zones;
    (void)state;
    zones_init(&zones);
    for (size_t i = 0; i < ARRAY_LEN(names); i++) {
        first[i] = zones_get(&zones, bytes_str(names[i]));
        assert_non_null(first[i]);
    }
    for (size_t i = 0; i < ARRAY_LEN(names); i++) {
        assert_ptr_equal(zones_get(&zones, bytes_str(names[i])), first[i]);
        for (size_t k = 0; k < i; k++) {
            assert_ptr_not_equal(first[i], first[k]);
        }
    }
    assert_int_equal(zone_local(first[0], 0), 0);
    assert_int_equal(zone_local(first[4], 0), 9 * 3600);
    zones_close(&zones);
}

static void test_what_is_no_zone_is_none(void **state)
{
    static char long_name[4096];
    struct zones zones;
    (void)state;
    memset(long_name, 'a', sizeof long_name - 1);
    zones_init(&zones);
    for (int i = 0; i < 2; i++) {
        assert_null(zones_get(&zones, BYTES_LIT("Europe/Atlantis")));
        assert_null(zones_get(&zones, BYTES_LIT("../localtime")));
        assert_null(zones_get(&zones, bytes_str(long_name)));
    }
    zones_close(&zones);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_a_zone_is_opened_once),
                                       cmocka_unit_test(test_what_is_no_zone_is_none)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
