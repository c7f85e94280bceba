/* The fast JSON parser accepts common bodies, and nothing that libjansson refuses or reads differently. */
#include <stdlib.h>

#include "node/base/limits.h"
#include "tests/support/json_reference.h"
#include "tests/support/json_trees.h"
#include "tests/support/test.h"

static const char common[] = " {\"a\":[true,false,null,0,-0,-12,9223372036854775807,"
                             "-9223372036854775808,9.99,-0.5E-400,1.8e+307,2e5,[],{}],\r\n\t\"b\" : {\"a\":\"\"},"
                             "\"c\\n\":\"\\\"\\\\\\/\\b\\f\\n\\r\\t\\u0000\\u00e9\\u20AC\\ud83d\\ude00\x7f\","
                             "\"d\":\"a text of more than two blocks: \xc3\xa9\xf0\x9f\x98\x80\"} ";

/* Returns whether the fast parser accepts the text. It gets an exact copy, so that ASan sees reads past the end. */
static bool scans(struct bytes text)
{
    struct json_tree fast = {0}, slow = {0};
    struct arena arena = {0};
    const char *detail;
    uint8_t *copy = memcpy(mem_alloc(text.len + (text.len == 0)), text.ptr, text.len);
    bool accepted = json_tree_scan(&fast, bytes_of(copy, text.len));
    if (accepted) {
        assert_true(json_tree_parse(&slow, text, &arena, &detail));
        assert_true(json_matches_reference(&fast, 0) && json_matches_reference(&fast, 2));
    }
    assert_true(json_trees_equal(&fast, &slow));
    json_tree_close(&fast);
    json_tree_close(&slow);
    arena_close(&arena);
    free(copy);
    return accepted;
}

static void test_the_parsers_agree_after_any_change_of_one_byte(void **state)
{
    (void)state;
    assert_true(scans(BYTES_LIT(common)));
    for (size_t at = 0; at < sizeof common - 1; at++) {
        uint8_t text[sizeof common - 1];
        memcpy(text, common, sizeof text);
        assert_false(scans(bytes_of(text, at)) && at < sizeof text - 1);
        for (unsigned byte = 0; byte <= UINT8_MAX; byte++) {
            text[at] = (uint8_t)byte;
            (void)scans(bytes_of(text, sizeof text));
        }
    }
}

static void test_invalid_and_rare_texts_are_left_to_jansson(void **state)
{
    static const char *const texts[] = {"[]",
                                        "{}{}",
                                        "\xEF\xBB\xBF{}",
                                        "{\"a\":1,}",
                                        "{\"a\":[1,]}",
                                        "{\"a\":[1],\"b\":{},\"\\u0061\":2}",
                                        "{\"\\u0000\":1}",
                                        "{\"a\":\"\\udc00\"}",
                                        "{\"a\":\"\\ud800\\u0041\"}",
                                        "{\"a\":\"\xed\xa0\x80\"}",
                                        "{\"a\":01}",
                                        "{\"a\":1.}",
                                        "{\"a\":1e+-1}",
                                        "{\"a\":1.8e308}",
                                        "{\"a\":1e18446744073709551616}",
                                        "{\"a\":18446744073709551617}",
                                        "{\"a\":9223372036854775808}"};
    (void)state;
    for (size_t i = 0; i < ARRAY_LEN(texts); i++) {
        assert_false(scans(bytes_str(texts[i])));
    }
}

static void test_depth_is_bounded_and_names_are_distinct_at_any_width(void **state)
{
    (void)state;
    for (int n = 1; n <= LIMIT_MAP_ENTRIES + 1; n++) {
        struct buf deep = {0}, wide = {0};
        for (int i = 0; i < n; i++) {
            buf_add_str(&deep, i == 0 ? "{\"a\":" : "[");
            buf_printf(&wide, "%c\"%d\":0", i == 0 ? '{' : ',', i);
        }
        buf_add_char(&deep, '0');
        for (int i = n - 1; i >= 0; i--) {
            buf_add_char(&deep, i == 0 ? '}' : ']');
        }
        buf_add_char(&wide, '}');
        assert_int_equal(scans(buf_bytes(&deep)), n <= LIMIT_JSON_DEPTH);
        assert_true(scans(buf_bytes(&wide)));
        const size_t open_len = wide.len - 1;
        for (int i = 0; i < n; i++) {
            wide.len = open_len;
            buf_printf(&wide, ",\"%d\":0}", i);
            assert_false(scans(buf_bytes(&wide)));
        }
        buf_free(&deep);
        buf_free(&wide);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_the_parsers_agree_after_any_change_of_one_byte),
                                       cmocka_unit_test(test_invalid_and_rare_texts_are_left_to_jansson),
                                       cmocka_unit_test(test_depth_is_bounded_and_names_are_distinct_at_any_width)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
