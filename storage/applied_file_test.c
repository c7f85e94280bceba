/* The file state/applied keeps the bytes of its fixture, and one of a later version is not misread. */
#include "storage/applied_file.h"

#include <limits.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/base/crc32c.h"
#include "node/base/endian.h"
#include "tests/support/source_tree.h"
#include "tests/support/test.h"

enum { TXN = 77, PARTITIONS = 2, CRC_BYTES = 4, VERSION_BYTES = 4 };

static const struct applied_position recorded[PARTITIONS] = {
    {.index = 15, .term = 3, .flushed_index = 12, .flushed_term = 2, .synced_index = 14},
    {.index = 0x100000009, .term = 5, .flushed_index = 0x100000001, .flushed_term = 4, .synced_index = 0x100000008}};

static char data[PATH_MAX], path[PATH_MAX];
static struct buf fixture;

static int set_up(void **state)
{
    (void)state;
    (void)snprintf(data, sizeof data, "/tmp/belfry-applied-XXXXXX");
    assert_non_null(mkdtemp(data));
    disk_path(data, "state", path);
    assert_int_equal(mkdir(path, 0700), 0);
    disk_path(data, APPLIED_FILE, path);
    assert_true(source_tree_read("tests/fixtures/applied/version1", &fixture));
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    buf_free(&fixture);
    assert_int_equal(disk_remove_dir(data, "state"), OK);
    return rmdir(data);
}

static void assert_fixture_has(uint64_t expected_txn, const struct applied_position *expected)
{
    struct disk *disk = disk_posix();
    struct disk_file *file;
    uint64_t txn;
    assert_int_equal(disk->open(disk, path, true, &file), OK);
    assert_int_equal(disk->write(file, fixture.ptr, fixture.len, 0), OK);
    disk->close(file);
    struct applied_position *positions = applied_file_read(data, PARTITIONS, &txn);
    assert_int_equal(txn, expected_txn);
    assert_memory_equal(positions, expected, sizeof recorded);
    free(positions);
}

static void test_version_1_is_read(void **state)
{
    (void)state;
    assert_fixture_has(TXN, recorded);
}

static void test_version_1_is_written(void **state)
{
    struct buf written = {0};
    (void)state;
    assert_int_equal(applied_file_write(data, TXN, recorded, PARTITIONS), OK);
    assert_int_equal(disk_load(disk_posix(), path, 2 * fixture.len, &written), OK);
    assert_true(bytes_eq(buf_bytes(&written), buf_bytes(&fixture)));
    buf_free(&written);
}

static void test_a_later_version_counts_as_missing(void **state)
{
    static const struct applied_position none[PARTITIONS];
    (void)state;
    put_be(fixture.ptr + CRC_BYTES, VERSION_BYTES, 2);
    put_be(fixture.ptr, CRC_BYTES, crc32c(0, fixture.ptr + CRC_BYTES, fixture.len - CRC_BYTES));
    assert_fixture_has(0, none);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_version_1_is_read, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_version_1_is_written, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_a_later_version_counts_as_missing, set_up, tear_down)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
