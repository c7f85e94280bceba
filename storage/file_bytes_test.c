#include "storage/file_bytes.h"

#include <stdlib.h>

#include "tests/support/test.h"

static void test_parts_are_read_as_they_were_written(void **state)
{
    struct disk *disk = disk_posix();
    char dir[] = "/tmp/belfry-file-bytes-XXXXXX";
    struct id id = id_make(1000, 1, 7), other = id_make(1000, 1, 8);
    struct buf out = {0};
    uint64_t size;
    (void)state;
    assert_non_null(mkdtemp(dir));
    assert_int_equal(file_bytes_read(disk, dir, id, 0, 1, &out), ERR_NOT_FOUND);
    assert_int_equal(file_bytes_write(disk, dir, id, 3, BYTES_LIT("def")), OK); /* parts may come in any order */
    assert_int_equal(file_bytes_write(disk, dir, id, 0, BYTES_LIT("abc")), OK);
    assert_int_equal(file_bytes_write(disk, dir, other, 0, BYTES_LIT("x")), OK);
    assert_int_equal(file_bytes_size(disk, dir, id, &size), OK);
    assert_int_equal(size, 6);
    out.len = 0;
    assert_int_equal(file_bytes_read(disk, dir, id, 1, 4, &out), OK);
    assert_true(bytes_is(buf_bytes(&out), "bcde"));
    assert_int_equal(file_bytes_read(disk, dir, id, 3, 4, &out), ERR_NOT_FOUND);
    out.len = 0;
    assert_int_equal(file_bytes_erase(disk, dir, id), OK);
    assert_int_equal(file_bytes_erase(disk, dir, id), OK);
    assert_int_equal(file_bytes_list(disk, dir, &out), OK);
    assert_true(bytes_eq(buf_bytes(&out), id_bytes(&other)));
    assert_int_equal(disk_remove_dir("/tmp", dir + sizeof "/tmp"), OK);
    buf_free(&out);
}

static enum err mocked_sync_dir(struct disk *disk, const char *dir)
{
    (void)disk;
    (void)dir;
    return mock_type(enum err);
}

static void test_a_repeated_write_syncs_the_directory(void **state)
{
    struct disk disk = *disk_posix();
    char dir[] = "/tmp/belfry-file-bytes-XXXXXX";
    struct id id = id_make(1000, 1, 7);
    (void)state;
    assert_non_null(mkdtemp(dir));
    disk.sync_dir = mocked_sync_dir;
    will_return(mocked_sync_dir, ERR_IO);
    assert_int_equal(file_bytes_write(&disk, dir, id, 0, BYTES_LIT("abc")), ERR_IO);
    will_return(mocked_sync_dir, OK);
    assert_int_equal(file_bytes_write(&disk, dir, id, 0, BYTES_LIT("abc")), OK);
    assert_int_equal(disk_remove_dir("/tmp", dir + sizeof "/tmp"), OK);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_parts_are_read_as_they_were_written),
                                       cmocka_unit_test(test_a_repeated_write_syncs_the_directory)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
