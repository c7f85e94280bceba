/* Which texts are one emoji, and which are the same one. */
#include "node/base/emoji.h"

#include "tests/support/test.h"

static void test_one_emoji_is_recognised(void **state)
{
    static const char *const single[] = {"👍",
                                         "👍🏽",
                                         "❤",
                                         "❤\ufe0f",
                                         "🇫🇷",
                                         "7\ufe0f\u20e3",
                                         "👩🏽\u200d🚒",
                                         "🏳\ufe0f\u200d🌈",
                                         "🫠",
                                         "🩷",
                                         "🛜",
                                         "🟰",
                                         "©",
                                         "🏴\U000e0067\U000e0062\U000e0073\U000e0063\U000e0074\U000e007f"};
    static const char *const other[] = {"",        "a",       "7",           "buy pills", "👍👍",     "👍 ",
                                        "👍a",      "🇫",       "🇫🇷🇩🇪",        "好",        "\ufe0f", "\xff",
                                        "👍\u200d", "👍\u0301", "👍\U000e0067", "👍\u200da"};
    (void)state;
    for (size_t i = 0; i < ARRAY_LEN(single); i++) {
        if (!emoji_is_single(bytes_str(single[i]))) {
            fail_msg("%s is refused", single[i]);
        }
    }
    for (size_t i = 0; i < ARRAY_LEN(other); i++) {
        if (emoji_is_single(bytes_str(other[i]))) {
            fail_msg("%s is accepted", other[i]);
        }
    }
}

static void test_variation_selectors_make_no_difference(void **state)
{
    (void)state;
    assert_true(emoji_eq(BYTES_LIT("❤"), BYTES_LIT("❤\ufe0f")));
    assert_true(emoji_eq(BYTES_LIT("🏳\ufe0f\u200d🌈"), BYTES_LIT("🏳\u200d🌈\ufe0e")));
    assert_false(emoji_eq(BYTES_LIT("👍"), BYTES_LIT("👍🏽")));
    assert_false(emoji_eq(BYTES_LIT("❤"), BYTES_LIT("❣")));
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_one_emoji_is_recognised),
                                       cmocka_unit_test(test_variation_selectors_make_no_difference)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
