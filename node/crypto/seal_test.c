/* A sealed value opens only for its place and with the secret that it names. Also tests secret files. */
#include "node/crypto/seal.h"

#include <sys/stat.h>
#include <unistd.h>

#include "node/crypto/key_file.h"
#include "tests/support/test.h"

static const struct secrets none, one = {1, {{1}}}, two = {1, {{2}}}, both = {2, {{2}, {1}}};
static const struct seal_place place = {"signing key", 12, {(const uint8_t *)"kid", 3}};

static struct buf sealed_with(const struct secrets *secrets, const char *text)
{
    struct buf sealed = {0};
    struct seals *seals = seals_new(secrets, &none);
    seals_seal(seals, &place, bytes_str(text), &sealed);
    assert_true(seals_is_current(seals, buf_bytes(&sealed)));
    seals_free(seals);
    return sealed;
}

static void expect_open(const struct secrets *use, const struct secrets *also, const struct seal_place *at,
                        struct bytes sealed, enum err wanted)
{
    struct buf text = {0};
    struct seals *seals = seals_new(use, also);
    buf_add_lit(&text, "-");
    assert_int_equal(seals_open(seals, at, sealed, &text), wanted);
    assert_true(bytes_is(buf_bytes(&text), wanted == OK ? "-the secret" : "-"));
    buf_free(&text);
    seals_free(seals);
}

static void test_sealed_opens_with_any_secret_that_is_known(void **state)
{
    (void)state;
    struct buf sealed = sealed_with(&one, "the secret"), open = sealed_with(&none, "the secret");
    struct bytes bytes = buf_bytes(&sealed);
    assert_int_equal(bytes.len, 10 + SEAL_BYTES);
    expect_open(&one, &none, &place, bytes, OK);
    expect_open(&both, &none, &place, bytes, OK);
    expect_open(&two, &one, &place, bytes, OK);
    expect_open(&two, &none, &place, bytes, ERR_FORBIDDEN);
    expect_open(&none, &none, &place, bytes, ERR_FORBIDDEN);
    expect_open(&none, &none, &place, buf_bytes(&open), OK);
    expect_open(&one, &two, &place, buf_bytes(&open), ERR_FORBIDDEN); /* anybody could have sealed this one */
    struct seals *seals = seals_new(&both, &none);
    assert_false(seals_is_current(seals, bytes));
    seals_free(seals);
    buf_free(&sealed);
    buf_free(&open);
}

static void test_sealed_twice_is_never_the_same_nor_shows_the_secret(void **state)
{
    (void)state;
    struct buf a = sealed_with(&one, "the secret"), b = sealed_with(&one, "the secret");
    assert_int_equal(a.len, b.len);
    assert_true(memcmp(a.ptr, b.ptr, 9) == 0 && memcmp(a.ptr + 9, b.ptr + 9, 24) != 0);
    assert_true(memcmp(a.ptr + 33, b.ptr + 33, 10) != 0);
    assert_null(memmem(a.ptr, a.len, "secret", 6));
    buf_free(&a);
    buf_free(&b);
}

static void test_sealed_opens_in_no_other_place(void **state)
{
    (void)state;
    struct buf sealed = sealed_with(&one, "the secret");
    const struct seal_place others[] = {{"signing", 12, BYTES_LIT("kid")},
                                        {"signing key", 13, BYTES_LIT("kid")},
                                        {"signing key", 12, BYTES_LIT("kix")},
                                        {"signing key", 12, BYTES_NONE}};
    for (size_t i = 0; i < ARRAY_LEN(others); i++) {
        expect_open(&one, &none, &others[i], buf_bytes(&sealed), ERR_CORRUPT);
    }
    buf_free(&sealed);
}

static void test_sealed_and_changed_or_cut_anywhere_does_not_open(void **state)
{
    (void)state;
    struct buf sealed = sealed_with(&one, "the secret");
    for (size_t i = 0; i < sealed.len; i++) {
        sealed.ptr[i] ^= 0x40;
        expect_open(&one, &none, &place, buf_bytes(&sealed), i >= 1 && i < 9 ? ERR_FORBIDDEN : ERR_CORRUPT);
        sealed.ptr[i] ^= 0x40;
        expect_open(&one, &none, &place, bytes_of(sealed.ptr, i), ERR_CORRUPT);
    }
    expect_open(&one, &none, &place, buf_bytes(&sealed), OK);
    buf_free(&sealed);
}

/* ---- secret files ---- */

static enum err read_text(const char *path, const char *text, struct secrets *out)
{
    FILE *file = fopen(path, "we");
    assert_true(file != NULL && fputs(text, file) >= 0 && fclose(file) == 0);
    return key_file_read_secrets(path, out);
}

static void test_a_key_is_made_again_by_whoever_has_its_secret(void **state)
{
    (void)state;
    struct seals *before = seals_new(&one, &none), *after = seals_new(&both, &none), *later = seals_new(&two, &none);
    uint8_t key[SEAL_DERIVED_BYTES], again[SEAL_DERIVED_BYTES], other[SEAL_DERIVED_BYTES];
    assert_true(seals_derive(before, 0, BYTES_LIT("seed"), key));
    assert_true(seals_derive(after, 1, BYTES_LIT("seed"), again));
    assert_memory_equal(key, again, sizeof key);
    assert_true(seals_derive(later, 0, BYTES_LIT("seed"), other));
    assert_memory_not_equal(key, other, sizeof key);
    assert_true(seals_derive(before, 0, BYTES_LIT("seek"), other));
    assert_memory_not_equal(key, other, sizeof key);
    assert_false(seals_derive(before, 1, BYTES_LIT("seed"), other));
    seals_free(before);
    seals_free(after);
    seals_free(later);
}

static void test_secret_file_has_one_to_four_lines(void **state)
{
    (void)state;
#define ZEROS "00000000000000000000000000000000000000000000000000000000000000"
    char path[] = "/tmp/belfry-secret-XXXXXX";
    struct secrets got;
    uint8_t key[KEY_FILE_BYTES];
    int fd = mkstemp(path);
    assert_true(fd >= 0 && close(fd) == 0);
    assert_int_equal(read_text(path, "01" ZEROS "\n02" ZEROS, &got), OK);
    assert_true(got.len == 2 && got.list[0][0] == 1 && got.list[1][0] == 2);
    assert_int_equal(key_file_read(path, key), ERR_CORRUPT); /* a facade's file has one key */
    assert_int_equal(read_text(path, "01" ZEROS "\n01" ZEROS "\n01" ZEROS "\n04" ZEROS "\n", &got), OK);
    assert_true(got.len == 4 && got.list[3][0] == 4);
    assert_int_equal(read_text(path, "01" ZEROS "\n\n", &got), OK);
    assert_int_equal(got.len, 1);
    static const char *const wrong[] = {"",
                                        "\n",
                                        "01\n",
                                        "0x" ZEROS,
                                        "01" ZEROS "0",
                                        "01" ZEROS " 02" ZEROS,
                                        "01" ZEROS "\n01" ZEROS "\n01" ZEROS "\n01" ZEROS "\n01" ZEROS "\n"};
    for (size_t i = 0; i < ARRAY_LEN(wrong); i++) {
        assert_int_equal(read_text(path, wrong[i], &got), ERR_CORRUPT);
    }
    assert_int_equal(unlink(path), 0);
    assert_int_equal(key_file_write(path, &both), OK);
    assert_int_equal(key_file_read_secrets(path, &got), OK);
    assert_memory_equal(&got, &both, sizeof got);
    assert_int_equal(key_file_create(path), ERR_CONFLICT);
    assert_int_equal(chmod(path, 0644), 0);
    assert_int_equal(key_file_read_secrets(path, &got), ERR_FORBIDDEN);
    assert_int_equal(unlink(path), 0);
    assert_int_equal(key_file_read_secrets(path, &got), ERR_NOT_FOUND);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_sealed_opens_with_any_secret_that_is_known),
                                       cmocka_unit_test(test_sealed_twice_is_never_the_same_nor_shows_the_secret),
                                       cmocka_unit_test(test_sealed_opens_in_no_other_place),
                                       cmocka_unit_test(test_sealed_and_changed_or_cut_anywhere_does_not_open),
                                       cmocka_unit_test(test_a_key_is_made_again_by_whoever_has_its_secret),
                                       cmocka_unit_test(test_secret_file_has_one_to_four_lines)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
