/* The bounds of the backlog, and its repair. */
#include "actors/features.h"
#include "actors/routing/inner.h"
#include "actors/routing/limits.h"
#include "tests/support/model_rows.h"
#include "tests/support/test.h"

enum { EVENT_BYTES = 1 << 20, KEPT = LIMIT_ROUTED_BYTES / EVENT_BYTES };
static uint8_t event[EVENT_BYTES];

static void test_the_oldest_events_make_room(void **state)
{
    (void)state;
    struct model_rows model;
    struct route_backlog backlog;
    struct bytes oldest;
    int64_t number;
    model_rows_init(&model);
    for (unsigned i = 0; i < KEPT + 3; i++) {
        event[0] = (uint8_t)i;
        assert_int_equal(route_backlog_append(&model.rows, bytes_of(event, sizeof event), ROUTED_BURST_SINCE - 1), OK);
    }
    assert_int_equal(route_backlog_load(&model.rows, &backlog), OK);
    assert_int_equal(backlog.count, KEPT);
    assert_int_equal(backlog.dropped, 3);
    assert_int_equal(route_backlog_oldest(&model.rows, &number, &oldest), OK);
    assert_int_equal(oldest.ptr[0], 3);
    assert_int_equal(route_backlog_check(&model.rows, NULL), OK);
    model_rows_close(&model);
}

static struct route_backlog append(struct rows *rows, unsigned count, bool is_blocked)
{
    struct route_backlog backlog;
    assert_int_equal(route_backlog_load(rows, &backlog), OK);
    backlog.retry_ms = is_blocked;
    assert_int_equal(route_backlog_store(rows, &backlog), OK);
    for (unsigned i = 0; i < count; i++) {
        assert_int_equal(route_backlog_append(rows, bytes_of(event, sizeof event), ROUTED_BURST_SINCE), OK);
    }
    assert_int_equal(route_backlog_load(rows, &backlog), OK);
    return backlog;
}

static void test_only_a_blocked_topic_loses_events(void **state)
{
    (void)state;
    struct model_rows model;
    model_rows_init(&model);
    assert_int_equal(append(&model.rows, KEPT + 1, true).dropped, 1);
    assert_int_equal(append(&model.rows, 5, false).count, KEPT + 5);
    const struct route_backlog blocked_again = append(&model.rows, 2, true);
    assert_int_equal(blocked_again.count, KEPT + 5);
    assert_int_equal(blocked_again.dropped, 3);
    model_rows_close(&model);
}

static void test_repair_counts_the_events_that_are_left(void **state)
{
    (void)state;
    struct model_rows model;
    struct route_backlog backlog;
    model_rows_init(&model);
    assert_int_equal(route_backlog_append(&model.rows, BYTES_LIT("one"), ROUTED_BURST_SINCE), OK);
    assert_int_equal(route_backlog_append(&model.rows, BYTES_LIT("two"), ROUTED_BURST_SINCE), OK);
    assert_int_equal(rows_del(&model.rows, TABLE_EVENT_ROUTE, BYTES_LIT("backlog")), OK);
    assert_int_equal(route_backlog_check(&model.rows, NULL), ERR_CORRUPT);
    assert_int_equal(route_backlog_repair(&model.rows), OK);
    assert_int_equal(route_backlog_append(&model.rows, BYTES_LIT("three"), ROUTED_BURST_SINCE), OK);
    assert_int_equal(route_backlog_load(&model.rows, &backlog), OK);
    assert_int_equal(backlog.count, 3);
    assert_int_equal(route_backlog_check(&model.rows, NULL), OK);
    model_rows_close(&model);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_the_oldest_events_make_room),
                                       cmocka_unit_test(test_only_a_blocked_topic_loses_events),
                                       cmocka_unit_test(test_repair_counts_the_events_that_are_left)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
