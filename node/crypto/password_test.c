#include "node/crypto/password.h"

#include "node/base/limits.h"
#include "node/codec/formats/old_hash.h"
#include "tests/support/test.h"

static const struct password_cost cheap = {1, 8192};

static bool opens(const char *set, const char *typed)
{
    char phc[LIMIT_PHC_BYTES];
    assert_int_equal(password_hash(&cheap, bytes_str(set), phc), OK);
    return password_verify(phc, bytes_str(typed));
}

static void test_a_password_is_the_same_from_every_keyboard(void **state)
{
    (void)state;
    static const char *const same[][2] = {
        {"p\u00e4ssword1", "pa\u0308ssword1"},
        {"\ud55c\uae00\uc554\ud638", "\u1112\u1161\u11ab\u1100\u1173\u11af\u110b\u1161\u11b7\u1112\u1169"},
        {"correct horse", "correct\u00a0horse"},
        {"correct horse", "correct\u3000horse"},
        {"secret12", "\uff53\uff45\uff43\uff52\uff45\uff54\uff11\uff12"},
        {"\u30d1\u30b9\u30ef\u30fc\u30c9", "\uff8a\uff9f\uff7d\uff9c\uff70\uff84\uff9e"}};
    static const char *const others[][2] = {{"Password", "password"},
                                            {"password", "password "},
                                            {"password", "password\u200b"},
                                            {"p\u00e4ssword", "password"}};
    for (size_t i = 0; i < ARRAY_LEN(same); i++) {
        assert_true(opens(same[i][0], same[i][1]) && opens(same[i][1], same[i][0]));
    }
    for (size_t i = 0; i < ARRAY_LEN(others); i++) {
        assert_false(opens(others[i][0], others[i][1]) || opens(others[i][1], others[i][0]));
    }
}

/* NFKC may make a password eleven times as long. The longest one must still differ from its neighbour. */
static void test_long_and_odd_passwords(void **state)
{
    (void)state;
    static const char wide[] = "\ufdfa";
    char phc[LIMIT_PHC_BYTES], text[LIMIT_PASSWORD_BYTES];
    for (size_t i = 0; i < sizeof text; i++) {
        text[i] = i < sizeof text - 1 ? wide[i % 3] : 'a';
    }
    assert_int_equal(password_hash(&cheap, bytes_of(text, sizeof text), phc), OK);
    assert_true(password_verify(phc, bytes_of(text, sizeof text)));
    text[sizeof text - 1] = 'b';
    assert_false(password_verify(phc, bytes_of(text, sizeof text)));
    static const char *const odd[] = {"", "\xff\xfe no UTF-8", "\xed\xa0\x80"};
    for (size_t i = 0; i < ARRAY_LEN(odd); i++) {
        assert_true(opens(odd[i], odd[i]));
        assert_false(opens(odd[i], "x"));
    }
    assert_int_equal(password_hash(&cheap, BYTES_LIT("a\0b"), phc), OK);
    assert_false(password_verify(phc, BYTES_LIT("a\0c")) || password_verify(phc, BYTES_LIT("a")));
}

/* RFC 6070, RFC 7914 section 12, and what crypt(3) makes. Each also holds in the form in which it is stored. */
static void test_hashes_of_other_products(void **state)
{
    (void)state;
    static const char *const known[] = {
        "pbkdf2:sha1:2$salt$ea6c014dc72d6f8ccd1ed92ace1d41f0d8de8957",
        ("scrypt:1024:8:16$NaCl$fdbabe1c9d3472007856e7190d01e9fe7c6ad7cbc8237830e77376634b373162"
         "2eaf30d92e22a3886ff109279d9830dac727afb94a83ee6d8360cbdfa2cc0640"),
        "$2b$04$abcdefghijklmnopqrstuughE8Ev8uGFaUgY2cNEySvxngrb/Jzdm"};
    for (size_t i = 0; i < ARRAY_LEN(known); i++) {
        struct old_hash hash;
        struct buf stored = {0};
        assert_true(old_hash_parse(bytes_str(known[i]), &hash));
        old_hash_format(&hash, &stored);
        buf_add_char(&stored, 0);
        assert_true(password_verify((const char *)stored.ptr, BYTES_LIT("password")));
        assert_false(password_verify((const char *)stored.ptr, BYTES_LIT("password\0x")));
        assert_true(password_needs_rehash(&cheap, (const char *)stored.ptr));
        buf_free(&stored);
    }
}

#define SALT "0123456789abcdef0123456789abcdef"
#define KEY "$" SALT SALT SALT SALT
static void test_old_hashes_are_bounded(void **state)
{
    (void)state;
    static const char *const most[] = {"pbkdf2:sha512:2000000$" SALT KEY, "scrypt:1024:32:16$" SALT KEY,
                                       "scrypt:65536:8:1$" SALT KEY, "$2y$14$" SALT "012345678901234567890"};
    static const char *const beyond[] = {"pbkdf2:sha512:2000001$" SALT KEY,
                                         "pbkdf2:sha512:1$x" SALT KEY,
                                         "pbkdf2:sha512:0$" SALT KEY,
                                         "pbkdf2:md5:1$" SALT KEY,
                                         "scrypt:65536:8:2$" SALT KEY,
                                         "scrypt:1000:8:1$" SALT KEY,
                                         "$2y$15$" SALT "012345678901234567890",
                                         "$2x$05$" SALT "012345678901234567890",
                                         "pbkdf2:sha1:1$salt$",
                                         "$scrypt$",
                                         ""};
    struct old_hash hash;
    for (size_t i = 0; i < ARRAY_LEN(most); i++) {
        struct buf stored = {0};
        assert_true(old_hash_parse(bytes_str(most[i]), &hash));
        old_hash_format(&hash, &stored);
        assert_true(stored.len < LIMIT_PHC_BYTES && old_hash_parse(buf_bytes(&stored), &hash));
        buf_free(&stored);
    }
    for (size_t i = 0; i < ARRAY_LEN(beyond); i++) {
        assert_false(old_hash_parse(bytes_str(beyond[i]), &hash));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_a_password_is_the_same_from_every_keyboard),
                                       cmocka_unit_test(test_long_and_odd_passwords),
                                       cmocka_unit_test(test_hashes_of_other_products),
                                       cmocka_unit_test(test_old_hashes_are_bounded)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
