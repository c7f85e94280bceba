/* Scans request their pages in batches, and point reads only their own. An evicted page is in memory as soon
 * as it is advised. */
#include "storage/read_ahead.h"

#include <sys/param.h>
#include <unistd.h>

#include "node/base/endian.h"
#include "storage/compaction.h"
#include "storage/disk.h"
#include "storage/state_inner.h"
#include "storage/state_overlays.h"
#include "storage/state_scrub.h"
#include "storage/tree.h"
#include "tests/support/evicted_pages.h"
#include "tests/support/test.h"

enum { PAGE = TREE_PAGE_BYTES, PAGES_MAX = EVICTED_PAGES_MAX, KEY_BYTES = 4 };
enum { SMALL = 1, SMALL_ROWS = 4000, SMALL_BYTES = 500 };
enum { LARGE = 2, LARGE_ROWS = 200, LARGE_PAGES = 3, LARGE_BYTES = LARGE_PAGES * PAGE - 100 };

static struct {
    char dir[64], state_dir[80];
    struct state *state;
    struct state_reader *reader;
} fixture;

static volatile struct counts {
    size_t advised, batches, batch_max;
} counts;

__typeof__(page_cache_has) fake_has __asm__("__wrap_page_cache_has");
__typeof__(page_cache_advise) fake_advise __asm__("__wrap_page_cache_advise");
__typeof__(page_cache_load) fake_load __asm__("__wrap_page_cache_load");

bool fake_has(const struct mapped_file *file, struct page_run run)
{
    (void)file;
    return evicted_none_of(run);
}

void fake_advise(const struct mapped_file *file, const struct page_run *runs, size_t len)
{
    (void)file;
    counts.batches++;
    counts.batch_max = MAX(counts.batch_max, len);
    for (size_t i = 0; i < len; i++) {
        assert_true(i == 0 || runs[i].first > runs[i - 1].first + runs[i - 1].count); /* sorted and merged */
        for (uint64_t n = 0; n < runs[i].count; n++) {
            counts.advised += evicted_bring_in(runs[i].first + n);
        }
    }
}

enum err fake_load(const struct mapped_file *file, const struct page_run *runs, size_t len)
{
    fake_advise(file, runs, len);
    return OK;
}

static void evict_all(void)
{
    evicted_evict_all(fixture.state);
    counts = (struct counts){0};
}

static struct bytes key_of(uint8_t key[KEY_BYTES], uint64_t number)
{
    put_be(key, KEY_BYTES, number);
    return bytes_of(key, KEY_BYTES);
}

/* Out of order, so that neighbours are scattered over the file. */
static void write_rows(struct rows *(*rows_of)(struct state *state, unsigned partition))
{
    static const uint8_t value[LARGE_BYTES];
    uint8_t key[KEY_BYTES];
    assert_int_equal(state_begin(fixture.state), OK);
    struct rows *rows = rows_of(fixture.state, 1);
    for (uint64_t i = 0; i < SMALL_ROWS; i++) {
        uint64_t number = i * 1237 % SMALL_ROWS;
        assert_int_equal(rows_put(rows, SMALL, key_of(key, number), bytes_of(value, SMALL_BYTES)), OK);
        if (number < LARGE_ROWS) {
            assert_int_equal(rows_put(rows, LARGE, key_of(key, number), bytes_of(value, LARGE_BYTES)), OK);
        }
    }
    assert_int_equal(state_commit(fixture.state), OK);
}

static int set_up(void **unused)
{
    (void)unused;
    memset(&fixture, 0, sizeof fixture);
    (void)snprintf(fixture.dir, sizeof fixture.dir, "/tmp/belfry-ahead-XXXXXX");
    assert_non_null(mkdtemp(fixture.dir));
    (void)snprintf(fixture.state_dir, sizeof fixture.state_dir, "%s/state", fixture.dir);
    struct state_options options = {.dir = fixture.state_dir, .partitions = 2, .map_bytes = (uint64_t)PAGES_MAX * PAGE};
    assert_int_equal(state_open(&options, &fixture.state), OK);
    write_rows(state_rows);
    evicted_reset(fixture.state);
    assert_int_equal(state_reader_new(fixture.state, &fixture.reader), OK);
    assert_int_equal(state_reader_renew(fixture.reader), OK);
    return 0;
}

static int tear_down(void **unused)
{
    (void)unused;
    state_reader_free(fixture.reader);
    state_close(fixture.state);
    assert_int_equal(compaction_recover(fixture.dir), OK);
    assert_int_equal(disk_remove_dir(fixture.dir, "state"), OK);
    assert_int_equal(disk_remove_dir("/tmp", fixture.dir + strlen("/tmp/")), OK);
    return 0;
}

static struct rows *snapshot(void)
{
    return state_reader_rows(fixture.reader, 1);
}

static void seek(struct rows *rows, uint8_t table, uint64_t number)
{
    uint8_t key[KEY_BYTES];
    struct bytes found, value;
    assert_int_equal(rows_seek_ge(rows, table, key_of(key, number), &found, &value), OK);
    assert_int_equal(get_be(found.ptr, KEY_BYTES), number);
}

static void scan(uint8_t table, uint64_t rows, bool is_backward)
{
    evict_all();
    for (uint64_t i = 0; i < rows; i++) {
        seek(snapshot(), table, is_backward ? rows - 1 - i : i);
    }
}

static void assert_eight_pages_for_each_wait(void)
{
    assert_in_range(evicted.faults + counts.batches, 1, (evicted.faults + counts.advised) / 8);
}

static void test_a_point_read_fetches_only_its_pages(void **unused)
{
    (void)unused;
    uint8_t key[KEY_BYTES];
    struct bytes value;
    for (uint64_t number = 0; number < LARGE_ROWS; number += 10) {
        evict_all();
        seek(snapshot(), SMALL, number * 19);
        assert_int_equal(counts.advised, 0);
        seek(snapshot(), LARGE, number);
        assert_int_equal(rows_get(snapshot(), LARGE, key_of(key, number + 5), &value), OK);
        assert_int_equal(counts.advised, 2 * LARGE_PAGES);
        assert_int_equal(counts.batches, 2);
    }
}

static void test_scans_of_an_old_snapshot(void **unused)
{
    (void)unused;
    write_rows(state_rows);
    write_rows(state_rows);
    scan(SMALL, SMALL_ROWS, false);
    assert_eight_pages_for_each_wait();
    scan(LARGE, LARGE_ROWS, false);
    assert_eight_pages_for_each_wait();
}

static void test_backward_scans(void **unused)
{
    (void)unused;
    scan(SMALL, SMALL_ROWS, true);
    assert_eight_pages_for_each_wait();
    scan(LARGE, LARGE_ROWS, true);
    assert_eight_pages_for_each_wait();
}

static void test_the_writer_drains_two_ranges_in_turn(void **unused)
{
    (void)unused;
    uint8_t key[KEY_BYTES];
    evict_all();
    assert_int_equal(state_begin_overlays(fixture.state), OK);
    struct rows *rows = state_rows(fixture.state, 1);
    for (uint64_t i = 0; i < LARGE_ROWS; i++) {
        uint64_t number = i / 2 + i % 2 * LARGE_ROWS / 2;
        seek(rows, LARGE, number);
        assert_int_equal(rows_del(rows, LARGE, key_of(key, number)), OK);
    }
    assert_eight_pages_for_each_wait();
}

static enum err count_row(void *ctx, uint8_t table, struct bytes key, struct bytes value)
{
    (void)table;
    (void)key;
    (void)value;
    ++*(size_t *)ctx;
    return OK;
}

static void test_a_copy_bounds_its_requests_in_flight(void **unused)
{
    (void)unused;
    size_t rows = 0;
    read_ahead_set_mode(fixture.reader, READ_AHEAD_PACED);
    evict_all();
    assert_int_equal(state_reader_scan(fixture.reader, 1, count_row, &rows), OK);
    assert_int_equal(rows, SMALL_ROWS + LARGE_ROWS);
    assert_eight_pages_for_each_wait();
    assert_int_equal(counts.batch_max, 8);
}

static void test_compaction(void **unused)
{
    (void)unused;
    evict_all();
    atomic_uint_fast64_t copied = 0;
    assert_int_equal(compaction_prepare(fixture.dir, fixture.state, &copied), OK);
    assert_eight_pages_for_each_wait();
}

static void test_erasing_a_stage_takes_short_steps(void **unused)
{
    (void)unused;
    write_rows(state_stage_rows);
    evict_all();
    for (bool is_done = false; !is_done;) {
        size_t before = counts.advised;
        assert_int_equal(state_begin(fixture.state), OK);
        assert_int_equal(state_stage_clear(fixture.state, 1, 2000, &is_done), OK);
        assert_int_equal(state_commit(fixture.state), OK);
        assert_in_range(counts.advised - before, 0, 300);
    }
    assert_eight_pages_for_each_wait();
}

static void count_read(void *ctx, size_t bytes)
{
    (void)ctx;
    counts.batches++;
    counts.advised += bytes / PAGE;
}

static bool never(void *ctx, bool at_partition_start)
{
    (void)ctx;
    (void)at_partition_start;
    return false;
}

/* Compaction makes siblings adjacent. */
static void test_the_scrub_reads_adjacent_pages_together(void **unused)
{
    (void)unused;
    struct state_slice slice = {.did_read = count_read, .should_end = never};
    struct state *compacted;
    atomic_uint_fast64_t copied = 0;
    assert_int_equal(compaction_prepare(fixture.dir, fixture.state, &copied), OK);
    assert_int_equal(compaction_commit(fixture.dir), OK);
    assert_int_equal(state_open(&fixture.state->options, &compacted), OK);
    counts = (struct counts){0};
    evicted.faults = 0;
    assert_int_equal(state_scrub_slice(compacted, &slice), OK);
    assert_true(slice.is_last);
    assert_eight_pages_for_each_wait();
    assert_in_range(counts.advised, LARGE_ROWS * LARGE_PAGES, state_file_bytes(compacted) / PAGE);
    state_close(compacted);
}

static void test_nothing_is_requested_when_it_is_off(void **unused)
{
    (void)unused;
    read_ahead_set_resident(fixture.state, true);
    scan(LARGE, LARGE_ROWS, false);
    assert_int_equal(counts.batches, 0);
    read_ahead_set_resident(fixture.state, false);
    read_ahead_set_mode(fixture.reader, READ_AHEAD_OFF);
    scan(LARGE, LARGE_ROWS, false);
    assert_int_equal(counts.batches, 0);
    assert_in_range(evicted.faults, LARGE_ROWS * LARGE_PAGES, PAGES_MAX);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_a_point_read_fetches_only_its_pages, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_scans_of_an_old_snapshot, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_backward_scans, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_the_writer_drains_two_ranges_in_turn, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_a_copy_bounds_its_requests_in_flight, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_compaction, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_erasing_a_stage_takes_short_steps, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_the_scrub_reads_adjacent_pages_together, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_nothing_is_requested_when_it_is_off, set_up, tear_down)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
