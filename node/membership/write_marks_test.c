/* The file history/writes keeps the bytes of its fixture, and one of a later version is not misread. */
#include "node/membership/write_marks.h"

#include "node/base/crc32c.h"
#include "node/base/endian.h"
#include "tests/support/source_tree.h"
#include "tests/support/test.h"

#define FIXTURE "tests/fixtures/writes/version1"

enum { CRC_BYTES = 4, VERSION_BYTES = 4 };

static const struct link_writes recorded[] = {{.run = 0xf102030405060708, .count = 0x100000009},
                                              {.run = 7, .count = 3}};

static void test_version_1_is_read_and_written(void **state)
{
    (void)state;
    struct buf fixture = {0}, written = {0};
    struct link_writes list[LINK_RUNS];
    assert_true(source_tree_read(FIXTURE, &fixture));
    assert_int_equal(write_marks_unpack(buf_bytes(&fixture), list), ARRAY_LEN(recorded));
    assert_memory_equal(list, recorded, sizeof recorded);
    write_marks_pack(recorded, ARRAY_LEN(recorded), &written);
    assert_int_equal(written.len, fixture.len);
    assert_memory_equal(written.ptr, fixture.ptr, fixture.len);
    buf_free(&fixture);
    buf_free(&written);
}

static void test_a_damaged_or_later_file_has_no_marks(void **state)
{
    (void)state;
    struct buf file = {0};
    struct link_writes list[LINK_RUNS];
    assert_true(source_tree_read(FIXTURE, &file));
    for (size_t at = 0; at < file.len; at++) {
        assert_int_equal(write_marks_unpack(bytes_of(file.ptr, at), list), 0);
        file.ptr[at] ^= 1;
        assert_int_equal(write_marks_unpack(buf_bytes(&file), list), 0);
        file.ptr[at] ^= 1;
    }
    size_t crc_at = file.len - CRC_BYTES;
    put_le(file.ptr, VERSION_BYTES, 2);
    put_le(file.ptr + crc_at, CRC_BYTES, crc32c(0, file.ptr, crc_at));
    assert_int_equal(write_marks_unpack(buf_bytes(&file), list), 0);
    buf_free(&file);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_version_1_is_read_and_written),
                                       cmocka_unit_test(test_a_damaged_or_later_file_has_no_marks)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
