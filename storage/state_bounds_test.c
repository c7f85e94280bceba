/* Keys and partition numbers that come from a request may be out of bounds. They give errors. */
#include <stdio.h>

#include "node/base/walk.h"
#include "storage/row.h"
#include "storage/state_overlays.h"
#include "tests/support/test.h"

enum { TABLE = 1, PARTITIONS = 2, LONGEST = ROW_KEY_MAX - ROW_PREFIX_BYTES };

static const uint8_t zeros[2 * ROW_KEY_MAX];

/* The table's only key is "k", which sorts after all zeros. */
static void check_reads(struct rows *rows, size_t len)
{
    struct bytes key = bytes_of(zeros, len), found, value;
    bool fits = len <= LONGEST;
    assert_int_equal(rows_get(rows, TABLE, key, &value), ERR_NOT_FOUND);
    assert_int_equal(rows_seek_ge(rows, TABLE, key, &found, &value), fits ? OK : ERR_BAD_REQUEST);
    assert_int_equal(rows_seek_lt(rows, TABLE, key, &found, &value), fits ? ERR_NOT_FOUND : ERR_BAD_REQUEST);
    struct walk walk = walk_of(rows, TABLE, key);
    assert_int_equal(walk_next(&walk, &found, &value), ERR_NOT_FOUND);
    walk = walk_of(rows, TABLE, BYTES_NONE);
    walk_begin(&walk, key);
    assert_int_equal(walk_next(&walk, &found, &value), fits ? OK : ERR_INVALID_CURSOR);
}

static void check_writes(struct rows *rows, size_t len)
{
    struct bytes key = bytes_of(zeros, len);
    assert_int_equal(rows_put(rows, TABLE, key, BYTES_LIT("v")), len <= LONGEST ? OK : ERR_BAD_REQUEST);
    assert_int_equal(rows_del(rows, TABLE, key), len <= LONGEST ? OK : ERR_NOT_FOUND);
}

static void check_unknown_partition(struct state_reader *reader, unsigned partition)
{
    struct rows *rows = state_reader_rows(reader, partition);
    struct state_partition metadata;
    struct bytes found, value;
    assert_int_equal(rows_get(rows, TABLE, BYTES_LIT("k"), &value), ERR_NOT_FOUND);
    assert_int_equal(rows_seek_ge(rows, TABLE, BYTES_NONE, &found, &value), ERR_NOT_FOUND);
    assert_int_equal(state_reader_partition(reader, partition, &metadata), ERR_NOT_FOUND);
}

static void test_out_of_bounds_is_an_error(void **unused)
{
    char dir[] = "/tmp/belfry-bounds-XXXXXX", command[64];
    struct state_options options = {.dir = dir, .partitions = PARTITIONS, .map_bytes = 1 << 24};
    struct state *state;
    struct state_reader *reader;
    (void)unused;
    assert_non_null(mkdtemp(dir));
    assert_int_equal(state_open(&options, &state), OK);
    assert_int_equal(state_reader_new(state, &reader), OK);
    assert_int_equal(state_begin_overlays(state), OK);
    assert_int_equal(rows_put(state_rows(state, 1), TABLE, BYTES_LIT("k"), BYTES_LIT("v")), OK);
    state_show(state);
    assert_int_equal(state_reader_renew(reader), OK);
    for (size_t len = LONGEST - 1; len <= sizeof zeros; len++) {
        check_writes(state_rows(state, 1), len);
        check_reads(state_rows(state, 1), len);
        check_reads(state_reader_rows(reader, 1), len);
    }
    check_unknown_partition(reader, PARTITIONS);
    check_unknown_partition(reader, ID_PARTITION_MAX);
    state_reader_free(reader);
    state_show(state);
    assert_int_equal(state_flush(state, &(uint16_t){1}, 1), OK);
    state_close(state);
    (void)snprintf(command, sizeof command, "rm -r %s", dir);
    assert_int_equal(system(command), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_out_of_bounds_is_an_error)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
