/* text_fold takes shortcuts for ASCII. Folded names are stored, so it must give what utf8proc gives for a whole text.
 */
#include <utf8proc.h>

#include "node/base/read_budget.h"
#include "node/base/text.h"
#include "tests/support/test.h"

static void check(struct bytes text)
{
    struct buf out = {0};
    utf8proc_uint8_t *whole = NULL;
    utf8proc_ssize_t len =
        utf8proc_map(text.ptr, (utf8proc_ssize_t)text.len, &whole,
                     UTF8PROC_STABLE | UTF8PROC_COMPOSE | UTF8PROC_COMPAT | UTF8PROC_CASEFOLD | UTF8PROC_IGNORE);
    buf_add_char(&out, '>');
    assert_int_equal(text_fold(text, &out), len >= 0);
    assert_true(bytes_eq(bytes_of(out.ptr + 1, out.len - 1), bytes_of(whole, len < 0 ? 0 : (size_t)len)));
    free(whole);
    buf_free(&out);
}

static void test_mixed_texts_fold_as_a_whole(void **unused)
{
    /* Combining marks, ignorable characters, expansions, Hangul, and invalid UTF-8. */
    static const char *const others[] = {"\u0301", "\u0323", "\u0338",     "\u0345", "\u00ad", "\u200d",
                                         "\u00c9", "\u00df", "\u0130",     "\ufb01", "\uff21", "\u1100",
                                         "\u1161", "\u11a8", "\U0001f600", "\xc3"};
    struct random random;
    (void)unused;
    random_init_seed(&random, test_seed("text_fold"));
    for (int run = 0; run < test_runs(20000); run++) {
        struct buf text = {0};
        uint64_t rarity = 2 + below(&random, 30);
        for (uint64_t left = 1 + below(&random, 70); left > 0; left--) {
            if (below(&random, rarity) == 0) {
                buf_add_str(&text, others[below(&random, ARRAY_LEN(others))]);
            } else {
                buf_add_char(&text, (char)below(&random, 128));
            }
        }
        check(buf_bytes(&text));
        buf_free(&text);
    }
}

static void test_only_the_surroundings_of_other_characters_cost(void **unused)
{
    uint64_t before = read_budget.spent;
    (void)unused;
    check(BYTES_LIT("The first R\u00e9union is on Monday"));
    assert_int_equal(read_budget.spent - before, 3 * READ_COST_FOLDED_BYTE);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_mixed_texts_fold_as_a_whole),
                                       cmocka_unit_test(test_only_the_surroundings_of_other_characters_cost)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
