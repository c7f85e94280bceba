/* NUL bytes and byte order marks in JSON, also in Phoenix frames. */
#include "node/codec/formats/phoenix.h"
#include "node/codec/json_parse.h"
#include "tests/support/test.h"

static void test_a_nul_byte_is_refused_anywhere(void **state)
{
    static const char valid[] = "{\"a\":[true,false,null,1,-2.5e3,\"x\"]} ";
    (void)state;
    for (size_t at = 0; at < sizeof valid; at++) {
        char text[sizeof valid] = {0};
        json_error_t error;
        memcpy(text, valid, at);
        memcpy(text + at + 1, valid + at, sizeof valid - 1 - at);
        assert_null(json_parse(bytes_of(text, sizeof text), JSON_ALLOW_NUL, &error));
        assert_int_equal(error.column, at + 1);
    }
}

static void test_phoenix_frames(void **state)
{
    struct arena arena = {0};
    struct phoenix_message message;
    (void)state;
    assert_int_equal(phoenix_read(BYTES_LIT("[null\0,null,\"t\",\"e\",{}]"), &arena, &message), ERR_INVALID_JSON);
    assert_int_equal(phoenix_read(BYTES_LIT("\xEF\xBB\xBF[null,null,\"t\",\"e\",{}]"), &arena, &message), OK);
    assert_true(bytes_is(message.topic, "t"));
    arena_close(&arena);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_a_nul_byte_is_refused_anywhere),
                                       cmocka_unit_test(test_phoenix_frames)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
