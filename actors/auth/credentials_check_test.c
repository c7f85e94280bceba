/* The check of the declarations of credentials. */
#include "actors/auth/credentials.h"
#include "tests/support/world.h"

static void expect_fault(size_t type, struct credential trial, const char *expected)
{
    struct credential declared[CREDENTIAL_TYPES + 1];
    struct buf faults = {0};
    memcpy(declared, credentials, sizeof credentials);
    declared[CREDENTIAL_TYPES] = credentials[0];
    declared[type] = trial;
    credentials_check(declared, ARRAY_LEN(declared), kinds, &faults);
    buf_add_char(&faults, 0);
    assert_non_null(strstr((const char *)faults.ptr, expected));
    buf_free(&faults);
}

#define EXPECT_NEEDED(member, expected)                                 \
    do {                                                                \
        struct credential trial = credentials[CREDENTIAL_APP_PASSWORD]; \
        trial.member = 0;                                               \
        expect_fault(CREDENTIAL_TYPES, trial, expected);                \
    } while (0)

static void test_each_part_must_be_declared(void **state)
{
    (void)state;
    expect_fault(CREDENTIAL_TYPES, (struct credential){0}, "must declare a name");
    EXPECT_NEEDED(created_by, "the routes that create it");
    EXPECT_NEEDED(shown_by, "the route that shows it");
    EXPECT_NEEDED(notice, "its notice");
    EXPECT_NEEDED(effects[ON_REVOKE_ALL], "the effect of each event");
    EXPECT_NEEDED(end, "how it ends");
}

static void test_a_route_or_a_table_without_a_declaration_is_found(void **state)
{
    (void)state;
    expect_fault(CREDENTIAL_API_KEY, credentials[0], "create_api_key returns a secret");
    expect_fault(CREDENTIAL_SCRIPT, credentials[0], "table scripts acts for an account");
}

static void test_revoking_leaves_only_the_password_and_the_second_factor(void **state)
{
    (void)state;
    for (size_t i = 0; i < CREDENTIAL_TYPES; i++) {
        bool stays = i == CREDENTIAL_PASSWORD || i == CREDENTIAL_SECOND_FACTOR;
        assert_int_equal(credentials[i].effects[ON_REVOKE_ALL], stays ? EFFECT_STAYS : EFFECT_ENDS);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_each_part_must_be_declared),
                                       cmocka_unit_test(test_a_route_or_a_table_without_a_declaration_is_found),
                                       cmocka_unit_test(test_revoking_leaves_only_the_password_and_the_second_factor)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
