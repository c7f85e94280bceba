/* Which failed checks a trap survives, and which still end the process. */
#include "node/base/check_trap.h"

#include <sys/wait.h>
#include <unistd.h>

#include "node/base/activity.h"
#include "node/base/last_words.h"
#include "tests/support/test.h"

enum { EXIT_FATAL = 42 };

static int reports;

static void count_report(const char *text)
{
    reports += strstr(text, "CHECK failed: data != NULL") != NULL;
}

static void check_data(void *data)
{
    CHECK(data != NULL);
}

static void check_after_inner_traps(void *data)
{
    assert_false(check_trap_run(check_data, NULL));
    assert_true(check_trap_run(check_data, &reports));
    check_data(data);
}

static void check_in_activity(void *data)
{
    static struct activity reducer;
    activity_enter(&reducer);
    check_data(data);
}

static void check_in_report(const char *text)
{
    CHECK(text == NULL);
}

static void exit_as_fatal(const char *text)
{
    (void)text;
    _exit(EXIT_FATAL);
}

static bool is_fatal(check_trap_reporter *report, void (*trapped)(void *data), bool fails_afterwards)
{
    int status;
    pid_t child = fork();
    if (child == 0) {
        check_say_last(exit_as_fatal);
        check_trap_set_reporter(report);
        (void)check_trap_run(trapped, NULL);
        CHECK(!fails_afterwards);
        _exit(0);
    }
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_true(WIFEXITED(status));
    return WEXITSTATUS(status) == EXIT_FATAL;
}

static void test_traps_nest(void **state)
{
    (void)state;
    check_trap_set_reporter(count_report);
    assert_false(check_trap_run(check_after_inner_traps, NULL));
    assert_int_equal(reports, 2);
}

static void test_other_failures_stay_fatal(void **state)
{
    (void)state;
    assert_false(is_fatal(count_report, check_data, false));
    assert_true(is_fatal(count_report, check_data, true));
    assert_true(is_fatal(count_report, check_in_activity, false));
    assert_true(is_fatal(check_in_report, check_data, false));
    assert_true(is_fatal(NULL, check_data, false));
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_traps_nest),
                                       cmocka_unit_test(test_other_failures_stay_fatal)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
