/* Tests key and password files as editors and shells save them. */
#include "node/crypto/key_file.h"

#include <unistd.h>

#include "node/base/bytes.h"
#include "node/base/text_file.h"
#include "tests/support/test.h"

#define BOM "\xEF\xBB\xBF"
#define HALF "5a5a5a5a5a5a5a5a5A5A5A5A5A5A5A5A"
#define KEY HALF HALF

static char path[] = "/tmp/key_file_test-XXXXXX";

/* width: 2 turns ASCII into UTF-16 without a byte order mark. */
static void write_file(const char *text, size_t width)
{
    FILE *file = fopen(path, "we");
    assert_non_null(file);
    for (; *text != 0; text++) {
        const char unit[4] = {*text};
        assert_int_equal(fwrite(unit, 1, width, file), width);
    }
    assert_int_equal(fclose(file), 0);
}

static void expect_key(const char *text, size_t width)
{
    uint8_t key[KEY_FILE_BYTES], wanted[KEY_FILE_BYTES];
    memset(wanted, 0x5a, sizeof wanted);
    write_file(text, width);
    assert_int_equal(key_file_read(path, key), OK);
    assert_memory_equal(key, wanted, sizeof key);
}

static void expect_no_key(const char *text, size_t width, const char *reason)
{
    uint8_t key[KEY_FILE_BYTES];
    char why[TEXT_FILE_WHY_BYTES];
    write_file(text, width);
    assert_int_equal(key_file_read(path, key), ERR_CORRUPT);
    key_file_explain(path, ERR_CORRUPT, why, sizeof why);
    assert_non_null(strstr(why, reason));
}

static void test_white_space_around_keys_is_skipped(void **state)
{
    struct secrets secrets;
    (void)state;
    expect_key(KEY, 1);
    expect_key(KEY "\r\n", 1);
    expect_key(BOM KEY "\n", 1);
    expect_key("\n \t" KEY " \n\n", 1);
    write_file(BOM KEY "\r\n\r\n" BOM "00000000000000000000000000000000" HALF "\r", 1);
    assert_int_equal(key_file_read_secrets(path, &secrets), OK);
    assert_int_equal(secrets.len, 2);
    assert_int_equal(secrets.list[0][0], 0x5a);
    assert_int_equal(secrets.list[1][0], 0);
}

static void test_what_is_not_a_key_is_explained(void **state)
{
    (void)state;
    expect_no_key("\n" HALF "\n", 1, "line 2 (32 bytes) is not 64 hexadecimal digits");
    expect_no_key(HALF "5a5a5a5a5a5a5a5a5a5a5a5a5a5a5axx", 1, "a new key opens no existing data");
    expect_no_key(" \n", 1, "it is empty");
    expect_no_key(KEY, 2, "iconv -f utf-16 -t utf-8");
    expect_no_key(KEY "\n" KEY, 1, "several keys");
    expect_no_key(KEY "\n" KEY "\n" KEY "\n" KEY "\n" KEY, 1, "more than 4 keys");
}

static void test_a_password_is_never_cut_at_a_nul(void **state)
{
    char password[16], why[TEXT_FILE_WHY_BYTES];
    (void)state;
    write_file(BOM "secret\r\n", 1);
    assert_int_equal(key_file_read_password(path, password, sizeof password), OK);
    assert_string_equal(password, "secret");
    write_file("secret\r\n", 2);
    assert_int_equal(key_file_read_password_why(path, password, sizeof password, why, sizeof why), ERR_CORRUPT);
    assert_non_null(strstr(why, "it has a NUL byte"));
    assert_string_equal(password, "");
}

static int create_file(void **state)
{
    (void)state;
    int fd = mkstemp(path);
    return fd < 0 ? -1 : close(fd);
}

static int remove_file(void **state)
{
    (void)state;
    return unlink(path);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_white_space_around_keys_is_skipped),
                                       cmocka_unit_test(test_what_is_not_a_key_is_explained),
                                       cmocka_unit_test(test_a_password_is_never_cut_at_a_nul)};
    return cmocka_run_group_tests(tests, create_file, remove_file);
}
