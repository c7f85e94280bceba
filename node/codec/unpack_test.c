/* Checks the reading of hostile msgpack, and the exact bytes of heads that release 0.1.0 wrote. */
#include "node/codec/field.h"
#include "node/codec/pack.h"
#include "tests/support/test.h"

struct record {
    struct fieldset set;
    struct bytes text, names;
};
static const struct field record_fields[] = {FIELD_STRING(1, record, text, 0, 0, 0), FIELD_STRINGS(2, record, names, 0),
                                             FIELDS_END};

static enum err unpack(struct bytes packed)
{
    struct record record = {0};
    struct buf json = {0};
    enum err err = field_unpack(record_fields, packed, &record);
    assert_int_equal(field_json_from_pack(&json, record_fields, packed), err);
    buf_free(&json);
    return err;
}

static void test_counts_and_lengths_beyond_the_input_are_refused(void **state)
{
    const struct bytes cases[] = {BYTES_NONE,
                                  BYTES_LIT("\xdf\xff\xff\xff\xff"),         /* the map itself */
                                  BYTES_LIT("\x81\x02\xdd\xff\xff\xff\xff"), /* a known array */
                                  BYTES_LIT("\x81\x09\xdd\xff\xff\xff\xff"), /* an unknown one */
                                  BYTES_LIT("\x81\x09\xdf\x80\x00\x00\x00"), /* twice this count is 2^32 */
                                  BYTES_LIT("\x81\x01\xdb\xff\xff\xff\xff"), /* a string */
                                  BYTES_LIT("\x81\x09\xc9\xff\xff\xff\xff"), /* an extension */
                                  BYTES_LIT("\x81\x09\xdc\x00"),             /* half a head */
                                  BYTES_LIT("\x81\x09\xc1")};                /* no format */
    struct arena arena = {0};
    struct bytes *names;
    size_t len;
    (void)state;
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        assert_int_equal(unpack(cases[i]), ERR_CORRUPT);
    }
    assert_int_equal(field_strings(BYTES_LIT("\xdd\xff\xff\xff\xff"), &arena, &names, &len), ERR_CORRUPT);
    assert_int_equal(arena_held(&arena), 0);
}

static void test_an_unknown_field_of_any_depth_is_skipped(void **state)
{
    enum { DEPTH = 1000000 };
    struct buf packed = {0};
    (void)state;
    pack_map(&packed, 1);
    pack_int(&packed, 9);
    for (int i = 0; i < DEPTH; i++) {
        pack_array(&packed, 1);
    }
    assert_int_equal(unpack(buf_bytes(&packed)), ERR_CORRUPT);
    pack_nil(&packed);
    assert_int_equal(unpack(buf_bytes(&packed)), OK);
    buf_free(&packed);
}

/* Callers tell an empty value from a missing one by its pointer. */
static void test_an_empty_string_points_into_the_input(void **state)
{
    struct bytes packed = BYTES_LIT("\x81\x01\xa0");
    struct record record = {0};
    (void)state;
    assert_int_equal(field_unpack(record_fields, packed, &record), OK);
    assert_ptr_equal(record.text.ptr, packed.ptr + packed.len);
}

/* Frees what was packed. */
static void expect_head(struct buf *packed, struct bytes head, size_t body_len)
{
    assert_int_equal(packed->len, head.len + body_len);
    assert_memory_equal(packed->ptr, head.ptr, head.len);
    buf_free(packed);
}

static void test_heads_are_those_of_stored_data(void **state)
{
    static const char zeros[65536];
    const struct {
        size_t len;
        struct bytes str, bin;
    } cases[] = {{0, BYTES_LIT("\xa0"), BYTES_LIT("\xc4\x00")},
                 {31, BYTES_LIT("\xbf"), BYTES_LIT("\xc4\x1f")},
                 {32, BYTES_LIT("\xd9\x20"), BYTES_LIT("\xc4\x20")},
                 {255, BYTES_LIT("\xd9\xff"), BYTES_LIT("\xc4\xff")},
                 {256, BYTES_LIT("\xda\x01\x00"), BYTES_LIT("\xc5\x01\x00")},
                 {65535, BYTES_LIT("\xda\xff\xff"), BYTES_LIT("\xc5\xff\xff")},
                 {65536, BYTES_LIT("\xdb\x00\x01\x00\x00"), BYTES_LIT("\xc6\x00\x01\x00\x00")}};
    struct buf out = {0};
    (void)state;
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        pack_str(&out, bytes_of(zeros, cases[i].len));
        expect_head(&out, cases[i].str, cases[i].len);
        pack_bin(&out, bytes_of(zeros, cases[i].len));
        expect_head(&out, cases[i].bin, cases[i].len);
    }
    pack_map(&out, 15);
    pack_map(&out, 16);
    pack_bool(&out, false);
    pack_bool(&out, true);
    expect_head(&out, BYTES_LIT("\x8f\xde\x00\x10\xc2\xc3"), 0);
    field_strings_begin(&out, 1);
    field_strings_add(&out, BYTES_LIT("xy"));
    expect_head(&out, BYTES_LIT("\xdd\x00\x00\x00\x01\xdb\x00\x00\x00\x02xy"), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_counts_and_lengths_beyond_the_input_are_refused),
                                       cmocka_unit_test(test_an_unknown_field_of_any_depth_is_skipped),
                                       cmocka_unit_test(test_an_empty_string_points_into_the_input),
                                       cmocka_unit_test(test_heads_are_those_of_stored_data)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
