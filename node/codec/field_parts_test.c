/* Packing into parts gives the bytes of field_pack, whichever pieces are borrowed. */
#include "node/codec/field_parts.h"

#include <stdlib.h>

#include "tests/support/test.h"

struct sample {
    struct fieldset set;
    struct bytes first, content;
    int64_t cleared, absent, last;
};
static const struct field sample_fields[] = {
    FIELD_BLOB(1, sample, first, 0),       FIELD_BLOB(2, sample, content, 0),   FIELD_INT(3, sample, cleared, 0, 9, 0),
    FIELD_INT(4, sample, absent, 0, 9, 0), FIELD_INT(5, sample, last, 0, 9, 0), FIELDS_END};

static void expect_same_bytes(struct bytes piece, size_t count)
{
    struct parts content = {0}, parts = {0};
    struct buf joined = {0}, expected = {0};
    for (size_t i = 0; i < count; i++) {
        buf_add_char(&content.copied, (char)i);
        parts_add(&content, piece);
        buf_add_char(&joined, (char)i);
        buf_add_bytes(&joined, piece);
    }
    struct sample sample = {.set = {.has = 0x13, .null = 0x4}, .first = piece, .last = 7};
    field_pack_parts(&parts, sample_fields, &sample, &sample.content, &content);
    sample.content = buf_bytes(&joined);
    field_pack(&expected, sample_fields, &sample);
    assert_int_equal(parts_size(&parts), expected.len);
    if (piece.len >= PARTS_BORROW_BYTES && count < PARTS_BORROWED_MAX) {
        assert_true(parts.copied.len < 100);
    }
    struct bytes whole = parts_take(&parts);
    assert_true(bytes_eq(whole, buf_bytes(&expected)));
    free((void *)(uintptr_t)whole.ptr);
    parts_close(&content);
    buf_free(&joined);
    buf_free(&expected);
}

static void test_parts_are_the_bytes_of_field_pack(void **state)
{
    (void)state;
    static uint8_t data[70000];
    const size_t sizes[] = {0, 1, 255, 256, PARTS_BORROW_BYTES - 1, PARTS_BORROW_BYTES, sizeof data};
    for (size_t i = 0; i < sizeof data; i++) {
        data[i] = (uint8_t)(i % 251);
    }
    for (size_t i = 0; i < ARRAY_LEN(sizes); i++) {
        for (size_t count = 0; count <= PARTS_BORROWED_MAX + 2; count++) {
            expect_same_bytes(bytes_of(data, sizes[i]), count);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_parts_are_the_bytes_of_field_pack)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
