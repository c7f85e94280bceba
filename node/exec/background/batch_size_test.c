/* The size of a background command follows what its replicas read. */
#include "node/exec/background/batch_size.h"

#include "tests/support/test.h"

enum { BASE = 6, COMMAND_MS = 10 };

static struct batch_size size;
static int64_t now_ms;

static int reset(void **state)
{
    (void)state;
    size = (struct batch_size){.base = BASE};
    now_ms = 1;
    return 0;
}

/* Runs commands for a time. One of `items_per_page` items reads a page; 0: none. Returns the most that one has read. */
static unsigned run(int64_t ms, bool is_full, unsigned items_per_page)
{
    unsigned most = 0;
    for (const int64_t end_ms = now_ms + ms; now_ms < end_ms; now_ms += COMMAND_MS) {
        const unsigned items = batch_size_next(&size, now_ms), pages = items_per_page == 0 ? 0 : items / items_per_page;
        batch_size_note_pages(&size, pages, now_ms);
        batch_size_note_end(&size, is_full, now_ms);
        most = pages > most ? pages : most;
    }
    return most;
}

static void test_a_backlog_in_memory_gets_the_full_size(void **state)
{
    (void)state;
    (void)run(3000, true, 0);
    assert_int_equal(batch_size_next(&size, now_ms), BATCH_ITEMS_MAX);
    assert_false(batch_size_is_cold(&size, now_ms));
}

static void test_a_cold_backlog_stays_within_its_pages(void **state)
{
    for (unsigned items_per_page = 1; items_per_page <= 100; items_per_page++) {
        (void)reset(state);
        assert_in_range(run(10000, true, items_per_page), COMMAND_PAGES - 1, COMMAND_PAGES + 1);
        assert_true(batch_size_is_cold(&size, now_ms));
    }
}

static void test_a_new_burst_begins_small(void **state)
{
    (void)state;
    (void)run(3000, true, 0);
    now_ms += 1000;
    assert_int_equal(batch_size_next(&size, now_ms), BASE);
}

static void test_work_that_has_caught_up_returns_to_the_base(void **state)
{
    (void)state;
    (void)run(3000, true, 0);
    (void)run(3000, false, 0);
    assert_int_equal(batch_size_next(&size, now_ms), BASE);
}

static void test_one_costly_command_takes_the_growth_back(void **state)
{
    (void)state;
    (void)run(3000, true, 0);
    batch_size_note_pages(&size, 100, now_ms);
    assert_int_equal(batch_size_next(&size, now_ms), BASE);
}

static void test_a_small_excess_shrinks_it_in_proportion(void **state)
{
    (void)state;
    (void)run(3000, true, 2);
    assert_int_equal(batch_size_next(&size, now_ms), 2 * COMMAND_PAGES);
    batch_size_note_pages(&size, COMMAND_PAGES * 3 / 2, now_ms);
    assert_int_equal(batch_size_next(&size, now_ms), 2 * COMMAND_PAGES * 2 / 3);
}

static void test_costly_items_shrink_it_once_for_all_replicas(void **state)
{
    (void)state;
    assert_int_equal(batch_size_next(&size, now_ms), BASE);
    for (int replica = 0; replica < 3; replica++) {
        batch_size_note_pages(&size, 2ULL * COMMAND_PAGES, now_ms + replica);
    }
    assert_int_equal(batch_size_next(&size, now_ms), BASE / 2);
    batch_size_note_pages(&size, INT64_MAX, now_ms + 200);
    assert_int_equal(batch_size_next(&size, now_ms + 200), 1);
}

static void test_it_is_warm_only_while_commands_read_nothing(void **state)
{
    (void)state;
    assert_false(batch_size_is_warm(&size, now_ms));
    (void)run(COMMAND_MS, true, 0);
    assert_true(batch_size_is_warm(&size, now_ms));
    batch_size_note_pages(&size, COMMAND_PAGES, now_ms);
    (void)run(900, true, 0);
    assert_false(batch_size_is_warm(&size, now_ms));
    (void)run(200, true, 0);
    assert_true(batch_size_is_warm(&size, now_ms));
    assert_false(batch_size_is_warm(&size, now_ms + 1000));
}

static void test_one_page_is_cold_for_a_sixteenth_of_the_time(void **state)
{
    (void)state;
    unsigned cold_commands = 0;
    for (int second = 0; second < 10; second++) {
        batch_size_note_pages(&size, 1, now_ms);
        for (int i = 0; i < 1000 / COMMAND_MS; i++) {
            cold_commands += batch_size_is_cold(&size, now_ms);
            (void)run(COMMAND_MS, true, 0);
        }
    }
    assert_in_range(cold_commands, 10, 1000 / COMMAND_PAGES + 10);
}

/* All in the same millisecond. */
static unsigned size_after_commands(unsigned commands, unsigned pages_each)
{
    for (unsigned i = 0; i < commands; i++) {
        (void)batch_size_next(&size, now_ms);
        batch_size_note_pages(&size, pages_each, now_ms);
        batch_size_note_end(&size, true, now_ms);
    }
    return batch_size_next(&size, now_ms);
}

static void test_commands_that_read_little_grow_by_their_number(void **state)
{
    assert_int_equal(size_after_commands(STEADY_COMMANDS - 1, 1), BASE);
    assert_int_equal(size_after_commands(1, 1), 2 * BASE);
    assert_int_equal(size_after_commands(9 * STEADY_COMMANDS, 1), BATCH_ITEMS_MAX);
    (void)reset(state);
    assert_int_equal(size_after_commands(9 * STEADY_COMMANDS, COMMAND_PAGES / 2), BASE);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(test_a_backlog_in_memory_gets_the_full_size, reset),
        cmocka_unit_test_setup(test_a_cold_backlog_stays_within_its_pages, reset),
        cmocka_unit_test_setup(test_it_is_warm_only_while_commands_read_nothing, reset),
        cmocka_unit_test_setup(test_one_page_is_cold_for_a_sixteenth_of_the_time, reset),
        cmocka_unit_test_setup(test_commands_that_read_little_grow_by_their_number, reset),
        cmocka_unit_test_setup(test_a_new_burst_begins_small, reset),
        cmocka_unit_test_setup(test_work_that_has_caught_up_returns_to_the_base, reset),
        cmocka_unit_test_setup(test_one_costly_command_takes_the_growth_back, reset),
        cmocka_unit_test_setup(test_a_small_excess_shrinks_it_in_proportion, reset),
        cmocka_unit_test_setup(test_costly_items_shrink_it_once_for_all_replicas, reset)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
