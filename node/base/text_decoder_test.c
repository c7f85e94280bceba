/* Tests the conversion of declared encodings to UTF-8. */
#include "node/base/text_decoder.h"

#include "tests/support/test.h"

static void expect(const char *encoding, struct bytes raw, size_t unread, struct bytes wanted)
{
    struct buf text = {0};
    struct text_decoder *decoder = text_decoder_open(encoding);
    assert_non_null(decoder);
    assert_int_equal(text_decode(decoder, raw, &text), raw.len - unread);
    assert_true(bytes_eq(buf_bytes(&text), wanted));
    text_decoder_close(decoder);
    buf_free(&text);
}

static void test_declared_encodings_are_converted(void **state)
{
    struct buf raw = {0}, wanted = {0};
    (void)state;
    expect("utf-16", BYTES_NONE, 0, BYTES_NONE);
    expect("utf-16", BYTES_LIT("\xFF\xFEx\0\xE9\0\x3D\xD8\0\xDE"), 0, BYTES_LIT("xé😀"));
    expect("utf-16", BYTES_LIT("\xFE\xFF\0x\0\xE9\xD8\x3D\xDE\0"), 0, BYTES_LIT("xé😀"));
    expect("windows-1250", BYTES_LIT("\xA3\363d\x9F"), 0, BYTES_LIT("Łódź"));
    expect("windows-1258", BYTES_LIT("Hoa"), 0, BYTES_LIT("Hoa"));
    for (int i = 0; i < 10000; i++) { /* three times as long */
        buf_add_lit(&raw, "\x80");
        buf_add_lit(&wanted, "€");
    }
    expect("windows-1252", buf_bytes(&raw), 0, buf_bytes(&wanted));
    buf_free(&raw);
    buf_free(&wanted);
}

static void test_it_stops_at_what_does_not_fit(void **state)
{
    (void)state;
    expect("windows-1252", BYTES_LIT("x\x81y"), 2, BYTES_LIT("x"));
    expect("utf-16le", BYTES_LIT("x\0y"), 1, BYTES_LIT("x"));
    expect("utf-16le", BYTES_LIT("x\0\x3D\xD8y\0"), 4, BYTES_LIT("x"));
    assert_null(text_decoder_open("ansi"));
    assert_null(text_decoder_open(""));
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_declared_encodings_are_converted),
                                       cmocka_unit_test(test_it_stops_at_what_does_not_fit)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
