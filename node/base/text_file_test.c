/* Tests the reader of operators' text files with the encodings and line ends that editors and shells produce. */
#include "node/base/text_file.h"

#include <sys/mman.h>
#include <unistd.h>

#include "tests/support/test.h"

#define BOM "\xEF\xBB\xBF"

static char why[TEXT_FILE_WHY_BYTES];

static void expect_decoded(struct bytes raw, unsigned flags, enum err err, const char *wanted)
{
    struct buf text = {0};
    buf_add_bytes(&text, raw);
    assert_int_equal(text_file_decode(&text, flags, why, sizeof why), err);
    if (err == OK) {
        assert_string_equal((const char *)text.ptr, wanted);
        assert_int_equal(text.len, strlen(wanted));
    } else {
        assert_non_null(strstr(why, wanted));
    }
    buf_free(&text);
}

static void test_marks_and_line_ends_are_undone(void **state)
{
    (void)state;
    expect_decoded(BYTES_LIT(""), 0, OK, "");
    expect_decoded(BYTES_LIT(BOM), 0, OK, "");
    expect_decoded(BYTES_LIT(BOM BOM "x=é😀"), 0, OK, "x=é😀");
    expect_decoded(BYTES_LIT(BOM "\xFF\r"), TEXT_FILE_BINARY, OK, BOM "\xFF\r");
    expect_decoded(BYTES_LIT("w\r\nx\ry\n\r\r\nz\r"), TEXT_FILE_LF, OK, "w\nx\ny\n\n\nz\n");
    expect_decoded(BYTES_LIT("w\r\nx\r"), 0, OK, "w\r\nx\r");
    expect_decoded(BYTES_LIT("caf\xE9"), TEXT_FILE_ANY_BYTES, OK, "caf\xE9");
}

static void test_what_cannot_be_decoded_is_named_with_its_position(void **state)
{
    (void)state;
    for (unsigned flags = 0; flags <= TEXT_FILE_ANY_BYTES; flags++) {
        expect_decoded(BYTES_LIT("\xFF\xFEx\0=\0"), flags, ERR_CORRUPT, "iconv -f utf-16 -t utf-8");
        expect_decoded(BYTES_LIT("\0x\0="), flags, ERR_CORRUPT, "iconv -f utf-16 -t utf-8");
    }
    expect_decoded(BYTES_LIT(BOM "x\r\ny\rét\xE9"), 0, ERR_CORRUPT, "not UTF-8: line 3, column 3");
    expect_decoded(BYTES_LIT("one\nt\0w\0o\0"), 0, ERR_CORRUPT, "NUL byte: line 2, column 2");
}

static void test_lines_end_with_lf_crlf_or_cr(void **state)
{
    static const char *const wanted[] = {"w", "x ", "", "y", "z"};
    struct bytes rest = BYTES_LIT("w\r\nx \r\r" BOM "y\nz"), line;
    (void)state;
    for (size_t i = 0; i < ARRAY_LEN(wanted); i++) {
        assert_true(text_file_next_line(&rest, &line));
        assert_true(bytes_is(line, wanted[i]));
    }
    assert_false(text_file_next_line(&rest, &line));
}

static enum err read_back(bool through_pipe, size_t len, size_t max_bytes)
{
    static char content[4096];
    struct buf text = {0};
    int fds[2];
    memset(content, 'x', sizeof content);
    if (through_pipe) {
        assert_int_equal(pipe(fds), 0);
    } else {
        fds[0] = memfd_create("text", 0);
        fds[1] = dup(fds[0]);
    }
    assert_int_equal(write(fds[1], content, len), len);
    (void)lseek(fds[1], 0, SEEK_SET);
    (void)close(fds[1]);
    enum err err = text_file_read_fd(fds[0], max_bytes, 0, &text, why, sizeof why);
    assert_true(bytes_eq(buf_bytes(&text), bytes_of(content, err == OK ? len : 0)));
    (void)close(fds[0]);
    buf_free(&text);
    return err;
}

static void test_files_and_pipes_are_read_whole_up_to_the_limit(void **state)
{
    struct buf text = {0};
    (void)state;
    for (int through_pipe = 0; through_pipe < 2; through_pipe++) {
        assert_int_equal(read_back(through_pipe, 0, 4096), OK);
        assert_int_equal(read_back(through_pipe, 4096, 4096), OK);
        assert_int_equal(read_back(through_pipe, 4096, 4095), ERR_TOO_LARGE);
        assert_string_equal(why, "it is larger than 4095 bytes");
    }
    assert_int_equal(text_file_read("/nonexistent/file", 9, 0, &text, why, sizeof why), ERR_NOT_FOUND);
    assert_int_equal(text_file_read("/", 9, 0, &text, why, sizeof why), ERR_IO);
    assert_non_null(strstr(why, "directory"));
    assert_null(text.ptr);
}

/* wanted: NULL if the text is refused. */
static void expect_secret(struct bytes text, const char *wanted, const char *message)
{
    char secret[10];
    assert_int_equal(text_file_secret(text, secret, sizeof secret, why, sizeof why), wanted != NULL);
    assert_string_equal(secret, wanted != NULL ? wanted : "");
    assert_non_null(strstr(why, message));
    assert_int_equal(why[0] == 0, message[0] == 0);
}

static void test_a_secret_is_its_first_line_and_keeps_its_bytes(void **state)
{
    (void)state;
    expect_secret(BYTES_LIT("two words"), "two words", "");
    expect_secret(BYTES_LIT(BOM "\r\n \t\r\npass\r\n\r\n "), "pass", "");
    expect_secret(BYTES_LIT("pass \n"), "pass ", "white space");
    expect_secret(BYTES_LIT("\tpass"), "\tpass", "white space");
    expect_secret(BYTES_LIT("pass\xC2\xA0"), "pass\xC2\xA0", "white space");
    expect_secret(BYTES_LIT("p\xE4ss"), "p\xE4ss", "not UTF-8");
    expect_secret(BYTES_LIT("\"pass\""), "\"pass\"", "quotation marks");
    expect_secret(BYTES_LIT("pass\nuser: ada\n"), "pass", "ignored");
    expect_secret(BYTES_LIT("p\0a\0s\0s\0"), NULL, "NUL");
    expect_secret(BYTES_LIT("  \n"), "  ", "white space");
    expect_secret(BYTES_NONE, NULL, "no password");
    expect_secret(BYTES_LIT("\n \n"), NULL, "no password");
    expect_secret(BYTES_LIT("0123456789"), NULL, "longer than 9 bytes");
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_marks_and_line_ends_are_undone),
                                       cmocka_unit_test(test_what_cannot_be_decoded_is_named_with_its_position),
                                       cmocka_unit_test(test_lines_end_with_lf_crlf_or_cr),
                                       cmocka_unit_test(test_files_and_pipes_are_read_whole_up_to_the_limit),
                                       cmocka_unit_test(test_a_secret_is_its_first_line_and_keeps_its_bytes)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
