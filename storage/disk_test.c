/* Appends to a file of the machine's file system, whatever their sizes and places. */
#include "storage/disk.h"

#include <unistd.h>

#include "tests/support/test.h"

enum { FILE_BYTES = 8 << 20 };

/* Among them are lengths above a MiB, which go in parts. The file is opened anew now and then, and written and read in
 * the ordinary way. */
static void test_appends_leave_what_was_there_and_zeros_behind(void **unused)
{
    (void)unused;
    struct disk *disk = disk_posix();
    struct disk_file *file;
    struct random random;
    char path[] = "/tmp/belfry-disk-XXXXXX";
    uint8_t *expected = mem_zalloc(FILE_BYTES), *found = mem_alloc(FILE_BYTES + 1);
    size_t at = 0, got;
    random_init_seed(&random, test_seed(__func__));
    assert_int_equal(close(mkstemp(path)), 0);
    assert_int_equal(disk->open(disk, path, false, &file), OK);
    size_t filled_from = disk->allocate(file, FILE_BYTES) == OK ? FILE_BYTES / 8 : 0; /* the rest reads as zeros too */
    assert_int_equal(disk->append(file, expected, FILE_BYTES - filled_from, filled_from), OK);
    for (int n = 1; n <= 300; n++) {
        size_t len = n % 100 == 50 ? (1 << 20) + below(&random, 1 << 20) : 1 + below(&random, 1500);
        len += n % 7 == 0 ? 4096 - (at + len) % 4096 : 0;
        random_fill(&random, expected + at, len);
        assert_int_equal((below(&random, 10) == 0 ? disk->write : disk->append)(file, expected + at, len, at), OK);
        at += len;
        if (below(&random, 10) == 0) {
            expected[at - 1] ^= 1;
            assert_int_equal(disk->write(file, expected + at - 1, 1, at - 1), OK);
        } else if (below(&random, 10) == 0) {
            disk->close(file);
            assert_int_equal(disk->open(disk, path, false, &file), OK);
        } else if (below(&random, 10) == 0) {
            assert_int_equal(disk->read(file, found, len + 5000, at - len, &got), OK);
            assert_memory_equal(found, expected + at - len, len + 5000);
        }
    }
    assert_int_equal(disk->read(file, found, FILE_BYTES + 1, 0, &got), OK);
    assert_int_equal(got, FILE_BYTES);
    assert_true(memcmp(found, expected, FILE_BYTES) == 0);
    disk->close(file);
    assert_int_equal(unlink(path), 0);
    free(expected);
    free(found);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_appends_leave_what_was_there_and_zeros_behind)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
