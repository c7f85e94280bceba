/* Times, and what programs write in place of none. */
#include "node/import/time_presence.h"
#include "tests/support/test.h"

static void expect_all(enum time_presence expected, const char *const *texts)
{
    for (; *texts != NULL; texts++) {
        if (time_presence_of(*texts) != expected) {
            fail_msg("%s: %d", *texts, time_presence_of(*texts));
        }
    }
}
#define EXPECT_ALL(expected, ...) expect_all(expected, (const char *const[]){__VA_ARGS__, NULL})

static void test_a_year_up_to_1970_is_no_time(void **state)
{
    (void)state;
    EXPECT_ALL(TIME_ABSENT, "1/1/0001 12:00:00 AM", "1/0/1900", "1970-01-01 00:00:00", "01.01.0001 00:00:00",
               "1970-01-01T00:00:00Z", "0000-00-00 00:00:00", "1969-12-31 19:00:00-05", "1753-01-01 00:00:00.000",
               "Thu Jan 01 00:00:00 UTC 1970", "00:00:00 01-01-1970", "30.12.1899", "19700101", "19700101T000000Z",
               "1/0/00 0:00", "1/1/70", "0", "0.0", "25569", "25569,042", "25,569", "-62135596800",
               "0001-01-01 00:00:00 +0000 UTC");
}

static void test_offsets_fractions_and_unix_times_are_no_years(void **state)
{
    (void)state;
    EXPECT_ALL(TIME_PRESENT, "2024-03-01", "1971-01-01", "3/1/2024 10:00:00 AM", "1.3.2024", "3/1/24", "1-Mar-24",
               "Fri Mar 01 10:00:00 +0000 2024", "Fri Mar 01 10:00:00 GMT-0500 2024", "10:00:00.0001 01.03.2024",
               "2024-03-01 10:00:00.1970+0100", "1700001970", "1700000000.1970", "1700000000000", "1,700,000,000",
               "1.7E+09", "1", "25934", "45,352", "45352", "45352,5", "20240301", "2024年3月1日");
}

static void test_other_text_is_unreadable(void **state)
{
    (void)state;
    EXPECT_ALL(TIME_UNREADABLE, "", "never", "spam 1", "ticket 4711", "12:00:00 AM", "-1", "1/1/01", "-", "1:");
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_a_year_up_to_1970_is_no_time),
                                       cmocka_unit_test(test_offsets_fractions_and_unix_times_are_no_years),
                                       cmocka_unit_test(test_other_text_is_unreadable)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
