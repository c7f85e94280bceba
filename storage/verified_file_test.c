/* The file state/verified keeps the bytes of its fixture, and any other content counts as no hint. */
#include "storage/verified_file.h"

#include "node/base/crc32c.h"
#include "node/base/endian.h"
#include "tests/support/source_tree.h"
#include "tests/support/test.h"

enum { PARTITIONS = 2, CRC_BYTES = 4, VERSION_BYTES = 4 };

static const struct state_fingerprint fingerprint = {.txn = 77,
                                                     .file_bytes = 0x200001000,
                                                     .inode = 1234,
                                                     .modified_ns = 1798941600123456789,
                                                     .meta_pages_crc = 0xAABBCCDD,
                                                     .free_list_crc = 0x11223344};
static const struct state_size sizes[PARTITIONS] = {{.live = 5000}, {.live = 0x100000009, .staged = 300}};
static struct buf fixture;

static int set_up(void **state)
{
    (void)state;
    return !source_tree_read("tests/fixtures/verified/version1", &fixture);
}

static int tear_down(void **state)
{
    (void)state;
    buf_free(&fixture);
    return 0;
}

static void test_version_1_is_read_and_written(void **state)
{
    struct buf written = {0};
    (void)state;
    struct state_size *decoded = verified_file_decode(buf_bytes(&fixture), &fingerprint, PARTITIONS);
    assert_non_null(decoded);
    assert_memory_equal(decoded, sizes, sizeof sizes);
    verified_file_encode(&fingerprint, sizes, PARTITIONS, &written);
    assert_true(bytes_eq(buf_bytes(&written), buf_bytes(&fixture)));
    buf_free(&written);
    free(decoded);
}

static void test_a_corrupt_or_short_file_is_no_hint(void **state)
{
    (void)state;
    for (size_t bit = 0; bit < 8 * fixture.len; bit++) {
        assert_null(verified_file_decode(bytes_of(fixture.ptr, bit / 8), &fingerprint, PARTITIONS));
        fixture.ptr[bit / 8] ^= (uint8_t)(1U << bit % 8);
        assert_null(verified_file_decode(buf_bytes(&fixture), &fingerprint, PARTITIONS));
        fixture.ptr[bit / 8] ^= (uint8_t)(1U << bit % 8);
    }
}

static void test_another_state_or_a_later_version_has_no_hint(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof fingerprint; i++) {
        struct state_fingerprint other = fingerprint;
        ((uint8_t *)&other)[i] ^= 1;
        assert_null(verified_file_decode(buf_bytes(&fixture), &other, PARTITIONS));
    }
    assert_null(verified_file_decode(buf_bytes(&fixture), &fingerprint, PARTITIONS - 1));
    put_be(fixture.ptr + CRC_BYTES, VERSION_BYTES, 2);
    put_be(fixture.ptr, CRC_BYTES, crc32c(0, fixture.ptr + CRC_BYTES, fixture.len - CRC_BYTES));
    assert_null(verified_file_decode(buf_bytes(&fixture), &fingerprint, PARTITIONS));
}

static const struct run_fingerprint run = {.boot_crc = 0x55667788,
                                           .inode = 1234,
                                           .txn = 77,
                                           .meta_pages_crc = 0xAABBCCDD,
                                           .free_list_sum = 0x311223344,
                                           .modified_ns = 1798941600123456789};
static const struct state_size next_sizes[PARTITIONS] = {{.live = 7000}, {.live = 300, .staged = 0x100000009}};

/* `expected` is NULL if the content must be no hint. */
static void assert_run_has(const struct buf *content, struct run_fingerprint found, const struct state_size *expected)
{
    struct state_size *decoded = verified_file_decode_run(buf_bytes(content), &found, PARTITIONS);
    assert_int_equal(decoded != NULL, expected != NULL);
    if (expected != NULL) {
        assert_memory_equal(decoded, expected, sizeof sizes);
    }
    free(decoded);
}

static void test_version_2_is_for_one_boot_file_and_transaction(void **state)
{
    struct buf content = {0};
    (void)state;
    verified_file_encode_run(&run, sizes, NULL, PARTITIONS, &content);
    assert_run_has(&content, run, sizes);
    for (size_t bit = 0; bit < 8 * sizeof run; bit++) {
        struct run_fingerprint other = run;
        ((uint8_t *)&other)[bit / 8] ^= (uint8_t)(1U << bit % 8);
        assert_run_has(&content, other, NULL);
    }
    for (size_t bit = 0; bit < 8 * content.len; bit++) {
        content.ptr[bit / 8] ^= (uint8_t)(1U << bit % 8);
        assert_run_has(&content, run, NULL);
        content.ptr[bit / 8] ^= (uint8_t)(1U << bit % 8);
    }
    assert_run_has(&content, (struct run_fingerprint){run.boot_crc, run.inode, run.txn + 1}, NULL);
    assert_run_has(&fixture, run, NULL);
    assert_null(verified_file_decode(buf_bytes(&content), &fingerprint, PARTITIONS));
    buf_free(&content);
}

static void test_a_kill_during_a_commit_may_leave_either_transaction(void **state)
{
    struct buf content = {0};
    (void)state;
    verified_file_encode_run(&run, sizes, next_sizes, PARTITIONS, &content);
    assert_run_has(&content, run, sizes);
    struct run_fingerprint partly_written = run;
    partly_written.modified_ns++;
    assert_run_has(&content, partly_written, sizes);
    assert_run_has(&content, (struct run_fingerprint){run.boot_crc, run.inode, run.txn + 1}, next_sizes);
    assert_run_has(&content, (struct run_fingerprint){run.boot_crc, run.inode, run.txn + 2}, NULL);
    assert_run_has(&content, (struct run_fingerprint){run.boot_crc + 1, run.inode, run.txn + 1}, NULL);
    assert_run_has(&content, (struct run_fingerprint){run.boot_crc, run.inode + 1, run.txn + 1}, NULL);
    buf_free(&content);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {TEST(test_version_1_is_read_and_written),
                                       TEST(test_a_corrupt_or_short_file_is_no_hint),
                                       TEST(test_another_state_or_a_later_version_has_no_hint),
                                       TEST(test_version_2_is_for_one_boot_file_and_transaction),
                                       TEST(test_a_kill_during_a_commit_may_leave_either_transaction)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
