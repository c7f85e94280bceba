/* Tests that durations and sizes convert exactly, and that each refusal names its cause. */
#include "node/base/quantity.h"

#include "tests/support/test.h"

static void test_exact_values(void **state)
{
    static const struct {
        const char *name, *text;
        uint64_t value;
    } rows[] = {{"a-s", "90", 90},
                {"a-s", "010", 10},
                {"a-s", "0d", 0},
                {"a-s", "1d", 86400},
                {"a-s", "2000ms", 2},
                {"a-s", "1.1h", 3960},
                {"a-s", "1 h 30 min", 5400},
                {"a-s", "31d2h20m30s", 2686830},
                {"a-s", "0.5s500ms", 1},
                {"a_ms", "1m", 60000},
                {"a_ms", "1.001s", 1001},
                {"a_ms", "1.500000000000000000000000s", 1500},
                {"a-us", "0.25ms", 250},
                {"a-days", "2w", 14},
                {"a-days", "48h", 2},
                {"a-days", "18446744073709551615", UINT64_MAX},
                {"a-mib", "1.5GiB", 1536},
                {"a-mib", "4Gi", 4096},
                {"a-mib", "512m", 512},
                {"a-mib", "1T", 1 << 20},
                {"a-kib", "19 mib", 19456},
                {"a_bytes", "5MB", 5000000},
                {"a_bytes", "18446744073709551615B", UINT64_MAX}};
    (void)state;
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        enum quantity_unit unit = quantity_unit_of(bytes_str(rows[i].name));
        uint64_t value = 7;
        assert_true(quantity_parse(bytes_str(rows[i].text), unit, 0, UINT64_MAX, &value, NULL));
        assert_int_equal(value, rows[i].value);
    }
}

static void test_refusals(void **state)
{
    static const struct {
        const char *name, *texts, *reason;
    } rows[] = {{"a-s", "|s|-1d|+1s|1.5|1,5h|1.h|.5h|1..5h|1e3s|0x10|1M|1y|1h30|1m1m|5s1h|1 5m|1GiB|5ss|1s\n|\xFF",
                 "or a duration like"},
                {"a-mib", "1h|1ms|1GiBs|1iB|50%", "or a size like"},
                {"a-s", "500ms|1500ms|1.5s|1.0000001s", "does not convert to a whole number of seconds"},
                {"a-mib", "1GB|1K|0.1GiB", "does not convert to a whole number of MiB"},
                {"a-s", "0|0d|3601|1h1s|18446744073709551617|18446744073709551617s|288230376151711745s",
                 "use 1 to 3600 seconds"},
                {"a-us", "1ms18446744073709551615us|18446744073709551.999ms", "out of range"},
                {"a-mib", "16777216T1M", "out of range"},
                {"workers", "1s|1K|0", "is not a number from 1 to 3600"}};
    (void)state;
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        for (struct bytes rest = bytes_str(rows[i].texts); rest.len > 0;) {
            struct buf why = {0};
            uint64_t value = 0;
            assert_false(quantity_parse(bytes_cut(&rest, '|'), quantity_unit_of(bytes_str(rows[i].name)), 1, 3600,
                                        &value, &why));
            buf_add_char(&why, 0);
            if (strstr((const char *)why.ptr, rows[i].reason) == NULL) {
                fail_msg("expected '%s' in: %s", rows[i].reason, (const char *)why.ptr);
            }
            buf_free(&why);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_exact_values), cmocka_unit_test(test_refusals)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
