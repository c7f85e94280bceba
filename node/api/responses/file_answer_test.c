#include "node/api/responses/file_answer.h"

#include "tests/support/test.h"

static void check(const char *header, uint64_t size, enum file_range_read read, uint64_t at, uint64_t len)
{
    struct file_range range;
    assert_int_equal(file_range_read(bytes_str(header), size, &range), read);
    if (read != RANGE_NONE) {
        assert_int_equal(range.at, at);
        assert_int_equal(range.len, len);
    }
}

static void test_range_gives_these_bytes(void **state)
{
    (void)state;
    check("bytes=0-0", 10, RANGE_PART, 0, 1);
    check("bytes=3-", 10, RANGE_PART, 3, 7);
    check("Bytes = 3 - 4", 10, RANGE_PART, 3, 2);
    check("bytes=-4", 10, RANGE_PART, 6, 4);
    check("bytes=-40", 10, RANGE_PART, 0, 10);
    check("bytes=9-18446744073709551615", 10, RANGE_PART, 9, 1);
    check("bytes=10-", 10, RANGE_NONE, 0, 0);
    check("bytes=-0", 10, RANGE_NONE, 0, 0);
    check("bytes=0-", 0, RANGE_NONE, 0, 0);
    check("bytes=-1", 0, RANGE_NONE, 0, 0);
}

static void test_malformed_range_gives_everything(void **state)
{
    static const char *const headers[] = {
        "",          "bytes",     "bytes=",        "bytes=-",  "bytes=1",
        "lines=1-2", "bytes=4-2", "bytes=1-2,4-5", "bytes=a-", "bytes=1-18446744073709551616",
        "bytes=--1"};
    (void)state;
    for (size_t i = 0; i < ARRAY_LEN(headers); i++) {
        check(headers[i], 10, RANGE_ALL, 0, 10);
    }
    check(NULL, 10, RANGE_ALL, 0, 10);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_range_gives_these_bytes),
                                       cmocka_unit_test(test_malformed_range_gives_everything)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
