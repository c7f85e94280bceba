/* The totals of all routes, from which the console's charts are drawn. */
#include "node/core/metrics.h"

#include "tests/support/test.h"

enum { READYZ, REMINDERS, ROUTES };

static const char *path_of(const void *router, unsigned route)
{
    (void)router;
    return route == READYZ ? "/readyz" : "/v1/reminders";
}

static void test_a_failing_readiness_probe_is_no_error(void **state)
{
    struct metrics *metrics = metrics_new(NULL, ROUTES, path_of);
    struct metrics_total total;
    (void)state;
    metrics_request(metrics, READYZ, METHOD_GET, 503, 1000);
    metrics_request(metrics, REMINDERS, METHOD_GET, 200, 1000);
    metrics_request(metrics, REMINDERS, METHOD_GET, 503, 1000);
    metrics_add_up(metrics, &total);
    assert_int_equal(total.buckets[0], 3);
    assert_int_equal(total.failed, 1);
    metrics_free(metrics);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_a_failing_readiness_probe_is_no_error)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
