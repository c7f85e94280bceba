/* The pace at which the next segment is filled, in virtual time. */
#include "storage/segments.h"

#include <sys/param.h>

#include "tests/support/test.h"
#include "tests/support/torn_disk.h"

enum { KIB = 1 << 10, MIB = 1 << 20, SEGMENT = 2 * MIB, STEP_MS = 5, SYNC_MS = 10 };

static struct {
    struct random random;
    struct torn_disk disk;
    struct disk torn; /* its own functions */
    struct segments_options options;
    struct segments *log;
    uint64_t last;
    size_t appended;
} world;

static enum err count_append(struct disk_file *file, const void *from, size_t len, uint64_t at)
{
    world.appended += len;
    return world.torn.append(file, from, len, at);
}

static void commit(size_t bytes)
{
    static uint8_t payload[SEGMENT];
    struct segment_record entry = {
        .type = RECORD_ENTRY, .index = ++world.last, .term = 1, .payload = bytes_of(payload, bytes)};
    assert_int_equal(segments_add(world.log, &entry), OK);
    assert_int_equal(segments_commit(world.log), OK);
}

/* Returns the pause after it. */
static int64_t fill_piece(void)
{
    int64_t pause_ms;
    world.appended = 0;
    assert_int_equal(segments_prepare_piece(world.log, &pause_ms), OK);
    return pause_ms;
}

/* Leaves a log that has just begun its second segment. */
static int set_up(void **state)
{
    char why[256];
    (void)state;
    random_init_seed(&world.random, 1);
    torn_disk_init(&world.disk, &world.random);
    world.torn = world.disk.disk;
    world.disk.disk.append = count_append;
    world.disk.disk.allocate = NULL;
    world.last = 0;
    world.options =
        (struct segments_options){.disk = &world.disk.disk, .dir = "dir", .groups = 1, .segment_bytes = SEGMENT};
    assert_int_equal(segments_open(&world.options, NULL, NULL, &world.log, why, sizeof why), OK);
    assert_int_equal(fill_piece(), 0); /* a start has no pauses */
    assert_int_equal(fill_piece(), INT64_MAX);
    commit(SEGMENT - KIB);
    commit(KIB);
    assert_int_equal(segments_count(world.log), 2);
    return 0;
}

static void count_entry(void *ctx, const struct segment_record *record)
{
    *(uint64_t *)ctx += record->type == RECORD_ENTRY;
}

static int tear_down(void **state)
{
    struct disk_file *file;
    uint64_t found = 0;
    char why[256];
    (void)state;
    segments_close(world.log);
    assert_int_equal(world.torn.open(&world.disk.disk, "dir/next.tmp", false, &file), ERR_NOT_FOUND);
    torn_disk_power_fails(&world.disk);
    assert_int_equal(segments_open(&world.options, count_entry, &found, &world.log, why, sizeof why), OK);
    assert_int_equal(found, world.last);
    segments_close(world.log);
    torn_disk_close(&world.disk);
    return 0;
}

struct pace {
    size_t piece_bytes_max, used_bytes;
    int64_t pause_ms_min;
};

/* Plays the log writer and its helper until the next file is ready. */
static struct pace fill_while_growing(size_t bytes_per_s)
{
    struct pace pace = {.pause_ms_min = INT64_MAX};
    for (int64_t rested_ms = 1000, pause_ms = 0; pause_ms != INT64_MAX; rested_ms += STEP_MS) {
        commit(bytes_per_s * STEP_MS / 1000);
        pace.used_bytes += bytes_per_s * STEP_MS / 1000;
        if (rested_ms >= pause_ms || (rested_ms >= 0 && segments_wants_prepare(world.log))) {
            pause_ms = fill_piece();
            pace.piece_bytes_max = MAX(pace.piece_bytes_max, world.appended / KIB * KIB); /* without the header */
            pace.pause_ms_min = MIN(pace.pause_ms_min, rested_ms);
            rested_ms = -SYNC_MS;
        }
    }
    return pace;
}

static void test_a_slow_log_gets_small_pieces_with_pauses(void **state)
{
    (void)state;
    struct pace pace = fill_while_growing(MIB);
    assert_in_range(pace.piece_bytes_max, 1, 128 << 10);
    assert_int_equal(pace.pause_ms_min, 25);
    assert_in_range(pace.used_bytes, 0, SEGMENT / 2);
}

static void test_a_fast_log_ends_the_pauses(void **state)
{
    (void)state;
    struct pace pace = fill_while_growing(20 << 20);
    assert_int_equal(pace.piece_bytes_max, MIB);
    assert_int_equal(pace.pause_ms_min, 0);
    assert_in_range(pace.used_bytes, 0, SEGMENT / 2);
}

static void test_a_writer_finishes_or_replaces_a_paused_fill(void **state)
{
    (void)state;
    assert_int_equal(fill_piece(), 25);
    commit(SEGMENT - KIB);
    assert_int_equal(fill_piece(), 0);
    commit(SEGMENT); /* needs a larger file */
    assert_int_equal(segments_count(world.log), 4);
}

static void test_a_pause_delays_neither_a_drop_nor_a_stop(void **state)
{
    (void)state;
    assert_int_equal(fill_piece(), 25);
    assert_int_equal(segments_drop(world.log, &world.last), OK);
    assert_int_equal(segments_count(world.log), 1);
    world.last = 1; /* entries that are left */
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_a_slow_log_gets_small_pieces_with_pauses, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_a_fast_log_ends_the_pauses, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_a_writer_finishes_or_replaces_a_paused_fill, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_a_pause_delays_neither_a_drop_nor_a_stop, set_up, tear_down)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
