/* The limit of an account's linked identities, which over HTTP would take an identity provider with eleven users. */
#include "actors/auth/identity.h"

#include "actors/auth/limits.h"
#include "tests/support/world.h"

static void test_one_identity_too_many(void **state)
{
    struct world world = {0};
    struct arena arena = {0};
    (void)state;
    world_open(&world, 1);
    struct command_context ctx = {.rows = &world.replicas[0].rows.rows, .arena = &arena, .partition = 1, .order_ms = 1};
    for (uint8_t n = 0; n <= LIMIT_IDENTITIES; n++) {
        struct identity identity = {0};
        FIELD_SET(identity_fields, &identity, struct identity, key, bytes_of(&n, 1));
        assert_int_equal(identity_add(&ctx, id_make(1, 1, 1), &identity),
                         n < LIMIT_IDENTITIES ? OK : ERR_LIMIT_REACHED);
    }
    assert_string_equal(ctx.limit_detail, "An account can have at most 10 linked identities: unlink one first");
    for (size_t i = 0; i < ARRAY_LEN(world.replicas); i++) {
        model_rows_close(&world.replicas[i].rows);
    }
    arena_close(&arena);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_one_identity_too_many)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
