/* The command replaces one field, and loses no change that was made after its batch was read. */
#include "actors/rotation/inner.h"
#include "actors/shared/packed_row.h"
#include "tests/support/model_rows.h"
#include "tests/support/test.h"

static void put(struct command_context *ctx, const struct sealed_field *field, const char *key, const char *value)
{
    struct fieldset *record = arena_zalloc(ctx->arena, field->size);
    for (size_t i = 0; field->fields[i].name != NULL; i++) {
        const struct field *member = &field->fields[i];
        if (member->type == TYPE_BYTES || member->type == TYPE_STRING) {
            const struct bytes text = bytes_str(member->offset == field->offset ? value : "old");
            memcpy((char *)record + member->offset, &text, sizeof text);
            record->has |= field_bit(i);
        }
    }
    assert_int_equal(packed_row_put(ctx->rows, field->table, bytes_str(key), field->fields, record), OK);
}

static void expect(struct command_context *ctx, const struct sealed_field *field, const char *key, const char *value)
{
    struct bytes found, expected;
    put(ctx, field, "expected", value);
    assert_int_equal(rows_get(ctx->rows, field->table, BYTES_LIT("expected"), &expected), OK);
    assert_int_equal(rows_get(ctx->rows, field->table, bytes_str(key), &found), OK);
    assert_true(bytes_eq(found, expected));
}

static void test_only_an_unchanged_value_is_replaced(void **state)
{
    static const char *const keys[] = {"deleted", "changed", "same"};
    struct model_rows rows;
    struct arena arena = {0};
    struct command_context ctx = {.rows = &rows.rows, .arena = &arena};
    struct buf items = {0};
    struct reply reply = {0};
    struct bytes row;
    (void)state;
    model_rows_init(&rows);
    for (size_t i = 0; i < ARRAY_LEN(keys); i++) {
        const struct rotation_item item = {{.has = 7}, bytes_str(keys[i]), BYTES_LIT("old"), BYTES_LIT("fresh")};
        field_objects_add(&items, rotation_item_fields, &item);
    }
    for (unsigned n = 0; rotation_field(n) != NULL; n++) {
        const struct sealed_field *field = rotation_field(n);
        const struct field *member = &field->fields[field_index(field->fields, field->offset)];
        struct rotation_replace in = {.table = field->table, .tag = UINT16_MAX, .items = buf_bytes(&items)};
        assert_int_equal(member->type, TYPE_BYTES);
        put(&ctx, field, "changed", "the user's");
        put(&ctx, field, "same", "old");
        assert_int_equal(rotation_replace_reduce(&ctx, &in, &reply), ERR_BAD_REQUEST);
        in.tag = member->tag;
        assert_int_equal(rotation_replace_reduce(&ctx, &in, &reply), OK);
        assert_int_equal(rows_get(ctx.rows, field->table, BYTES_LIT("deleted"), &row), ERR_NOT_FOUND);
        expect(&ctx, field, "changed", "the user's");
        expect(&ctx, field, "same", "fresh");
    }
    reply_close(&reply);
    buf_free(&items);
    arena_close(&arena);
    model_rows_close(&rows);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_only_an_unchanged_value_is_replaced)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
