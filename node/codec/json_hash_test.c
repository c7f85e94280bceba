/* Skimming and hashing a body give the results of parsing it and comparing its canonical form. */
#include "node/codec/json_hash.h"

#include "node/base/limits.h"
#include "tests/support/json_bodies.h"
#include "tests/support/test.h"

static void test_any_change_of_one_byte(void **state)
{
    static const char request[] =
        "{\"messages\":[{\"body\":{\"a\":[true,null,-0,12.5,2e5,[],{}],\"b\":{\"/\":\"1\x7f\"}}},"
        "{\"body\": {\"b\" : {\"\\/\":\"\\u0031\x7f\"},\n\"a\":[true, null,-0,12.5,2e5,[ ],{}] } },"
        "{\"body\":null},{\"body\":9223372036854775807}],\"body\":[10]}";
    static const char changes[] = " \t\"\\,:[]{}-+.0189abeu\x01\x7f\xc3";
    (void)state;
    assert_int_equal(json_bodies_check(BYTES_LIT(request)), 1);
    for (size_t at = 0; at < sizeof request - 1; at++) {
        char text[sizeof request - 1];
        memcpy(text, request, sizeof text);
        assert_int_equal(json_bodies_check(bytes_of(text, at)), 0);
        for (size_t i = 0; i < sizeof changes; i++) {
            text[at] = changes[i];
            assert_true(json_bodies_check(bytes_of(text, sizeof text)) <= 1);
        }
    }
}

static void test_depth_is_bounded_and_names_are_distinct_at_any_width(void **state)
{
    (void)state;
    for (int n = 1; n <= LIMIT_JSON_DEPTH + 4; n++) {
        struct buf deep = {0}, wide = {0};
        buf_add_lit(&deep, "{\"body\":");
        buf_add_lit(&wide, "{\"body\":{");
        for (int i = 0; i < 2 * n; i++) {
            buf_add_char(&deep, i < n ? '[' : ']');
        }
        buf_add_char(&deep, '}');
        (void)json_bodies_check(buf_bytes(&deep));
        for (int i = 0; i < n; i++) {
            buf_printf(&wide, "\"%d\":{\"0\":0},", i);
        }
        const size_t open_len = wide.len;
        for (int i = 0; i <= n; i++) {
            wide.len = open_len;
            buf_printf(&wide, "\"%d\":0}}", i);
            (void)json_bodies_check(buf_bytes(&wide));
        }
        buf_free(&deep);
        buf_free(&wide);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_any_change_of_one_byte),
                                       cmocka_unit_test(test_depth_is_bounded_and_names_are_distinct_at_any_width)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
