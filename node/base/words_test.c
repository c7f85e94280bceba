#include "node/base/words.h"

#include "tests/support/test.h"

static void fold(const char *text, struct buf *out)
{
    out->len = 0;
    words_fold(bytes_str(text), out);
    buf_add(out, "", 1);
    out->len--;
}

static void test_folded_text_has_no_case_accents_or_punctuation(void **state)
{
    static const char *const texts[][2] = {
        {"", " "},
        {"...  \n", " "},
        {"Hello, WORLD!", " hello world "},
        {"École ecole E\xcc\x81"
         "COLE",
         " ecole ecole ecole "},
        {"l’été, l'ete", " l ete l ete "},
        {"Straße Łódź Ærø cœur İstanbul", " strasse lodz aero coeur istanbul "},
        {"Ёлка ΆΛΦΑ αλφας", " елка αλφα αλφασ "},
        {"我家在上海东边。第3号", " 我家在上海东边 第 3 号 "},
        {"ＡＢＣ　ｶﾞｽ カス", " abc ガス カス "}, /* a voiced sound is another letter */
        {"서울에 가요", " 서울에 가요 "},
        {"हिन्दी की", " हिन्दी की "},
        {"ripe🍅🍅 👍🏽 co\xc2\xadop", " ripe 🍅🍅 👍 coop "},
        {"שָׁלוֹם مُحَمَّد", " שלום محمد "},
        {"bad\xff\xfe bytes", " bytes "}};
    struct buf out = {0};
    (void)state;
    for (size_t i = 0; i < ARRAY_LEN(texts); i++) {
        fold(texts[i][0], &out);
        assert_string_equal((char *)out.ptr, texts[i][1]);
    }
    buf_free(&out);
}

static void test_prefixes_are_found_and_any_part_where_there_are_no_spaces(void **state)
{
    static const struct {
        const char *text, *words;
        bool found;
    } cases[] = {{"Die École ist zu", "ecole", true},
                 {"Die École ist zu", "ist École", true},
                 {"Die École ist zu", "ecol", true},
                 {"Die École ist zu", "cole", false},
                 {"Die École ist zu", "zu", true},
                 {"Die École ist zu", "ec", false},
                 {"Die École ist zu", "ecoles", false},
                 {"كتاب علي 12", "کتاب علی ۱۲", true},
                 {"كتـــاب", "كتاب", true},
                 {"Die École ist zu", "ecole offen", false},
                 {"我家在上海东边", "上海", true},
                 {"我家在上海东边", "海", true},
                 {"我家在上海东边", "家上", false},
                 {"上 海", "上海", false},
                 {"บ้านสวย", "สวย", true},
                 {"서울에 가요", "서울", true},
                 {"ripe🍅!", "🍅", true},
                 {"", "a", false}};
    struct buf text = {0}, words = {0};
    (void)state;
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        fold(cases[i].text, &text);
        fold(cases[i].words, &words);
        assert_int_equal(words_contain(buf_bytes(&text), buf_bytes(&words)), cases[i].found);
    }
    buf_free(&text);
    buf_free(&words);
}

static void random_text(struct random *random, unsigned pieces, struct buf *out)
{
    static const char *const some[] = {
        "a",  "b", "B", "é", "Œ", "7",        " ",  " ", ", ", "上", "海", "東",   "か", "\xe3\x82\x99",
        "각", "ก", "ั",  "🍅", "ß", "\xcc\x81", "\n", "я", "ﷺ",  "´",  "-",  "abab", "ی",  "۱"};
    out->len = 0;
    for (uint64_t n = below(random, pieces); n > 0; n--) {
        buf_add_str(out, some[below(random, ARRAY_LEN(some))]);
    }
}

static bool has_hash(const struct buf *hashes, uint16_t wanted)
{
    for (size_t at = 0; at < hashes->len; at += sizeof wanted) {
        if (memcmp(hashes->ptr + at, &wanted, sizeof wanted) == 0) {
            return true;
        }
    }
    return false;
}

/* Else a block of messages would hide what is in it. */
static void test_a_text_with_the_words_has_their_hashes(void **state)
{
    struct random random;
    struct buf text = {0}, folded = {0}, words = {0}, hashes = {0}, wanted = {0};
    unsigned found = 0;
    (void)state;
    random_init_seed(&random, test_seed(__func__));
    for (int run = test_runs(20000); run > 0; run--) {
        folded.len = words.len = hashes.len = wanted.len = 0;
        random_text(&random, 30, &text);
        words_fold(buf_bytes(&text), &folded);
        words_hash(buf_bytes(&folded), &hashes);
        random_text(&random, 5, &text);
        words_fold(buf_bytes(&text), &words);
        words_hash_wanted(buf_bytes(&words), &wanted);
        bool contains = words_contain(buf_bytes(&folded), buf_bytes(&words));
        for (size_t at = 0; contains && at < wanted.len; at += sizeof(uint16_t)) {
            uint16_t hash;
            memcpy(&hash, wanted.ptr + at, sizeof hash);
            assert_true(has_hash(&hashes, hash));
            found++;
        }
        words.len = 0; /* folding changes nothing more */
        words_fold(buf_bytes(&folded), &words);
        assert_true(bytes_eq(buf_bytes(&folded), buf_bytes(&words)));
    }
    assert_true(found > 100);
    buf_free(&text);
    buf_free(&folded);
    buf_free(&words);
    buf_free(&hashes);
    buf_free(&wanted);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_folded_text_has_no_case_accents_or_punctuation),
                                       cmocka_unit_test(test_prefixes_are_found_and_any_part_where_there_are_no_spaces),
                                       cmocka_unit_test(test_a_text_with_the_words_has_their_hashes)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
