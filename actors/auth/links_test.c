/* An address changes between the email sender's read and its command, which no request can time. */
#include "actors/auth/email.h"
#include "tests/support/world.h"

static enum err run(struct world *world, struct id account, uint8_t op, const void *in)
{
    struct reply reply = {0};
    enum err err = world_run(world, &auth_kind, op, id_bytes(&account), account, in, &reply);
    reply_close(&reply);
    return err;
}

static void put_both_links(struct world *world, struct id account, const char *recipient, enum err expected)
{
    struct put_link reset = {0};
    struct email_ask verification = {0};
    FIELD_SET(put_link_fields, &reset, struct put_link, link, BYTES_LIT("digest"));
    FIELD_SET(put_link_fields, &reset, struct put_link, recipient, bytes_str(recipient));
    FIELD_SET(email_ask_fields, &verification, struct email_ask, verb, EMAIL_LINK);
    FIELD_SET(email_ask_fields, &verification, struct email_ask, link, BYTES_LIT("digest"));
    FIELD_SET(email_ask_fields, &verification, struct email_ask, email, bytes_str(recipient));
    assert_int_equal(run(world, account, AUTH_PUT_LINK, &reset), expected);
    assert_int_equal(run(world, account, AUTH_CHANGE_EMAIL, &verification), expected);
}

static void test_no_link_is_stored_for_an_earlier_address(void **state)
{
    (void)state;
    struct world world;
    struct id account = id_make(1000, 1, 1);
    struct email_ask change = {0};
    world_open(&world, test_seed(__func__));
    world_account(&world, account, "old@example.org");
    FIELD_SET(email_ask_fields, &change, struct email_ask, verb, EMAIL_SET);
    FIELD_SET(email_ask_fields, &change, struct email_ask, email, BYTES_LIT("new@example.org"));
    assert_int_equal(run(&world, account, AUTH_CHANGE_EMAIL, &change), OK);
    put_both_links(&world, account, "old@example.org", ERR_CONFLICT);
    put_both_links(&world, account, "new@example.org", OK);
    world_close(&world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_no_link_is_stored_for_an_earlier_address)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
