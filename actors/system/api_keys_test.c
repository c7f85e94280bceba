/* Which revocations delete an account's API keys. */
#include "actors/system/api_keys.h"

#include "actors/system/system.h"
#include "tests/support/world.h"

static struct revoke revoke_account(void)
{
    struct revoke in = {0};
    FIELD_SET(revoke_fields, &in, struct revoke, account, id_make(1000, 1, 1));
    return in;
}

/* Gives the account a key, applies the revocation at the newest command version, and searches for the key. */
static enum err find_key_after(const struct revoke *in)
{
    struct world world;
    struct reply reply = {0};
    struct api_key key = {0};
    struct buf row = {0};
    struct id id = id_make(1000, 1, 2);
    struct id_pair pair = id_pair(in->account, id);
    world_open(&world, test_seed(__func__));
    API_KEY_SET(&key, id, id);
    field_pack(&row, api_key_fields, &key);
    for (size_t i = 0; i < ARRAY_LEN(world.replicas); i++) {
        assert_int_equal(rows_put(&world.replicas[i].rows.rows, TABLE_API_KEY, id_pair_bytes(&pair), buf_bytes(&row)),
                         OK);
    }
    assert_int_equal(world_run(&world, &system_kind, SYSTEM_REVOKE, system_address.key, in->account, in, &reply), OK);
    enum err err = api_key_find(&world.replicas[0].rows.rows, in->account, id, &key);
    reply_close(&reply);
    buf_free(&row);
    world_close(&world);
    return err;
}

static void test_a_plain_revocation_keeps_keys(void **state)
{
    (void)state;
    struct revoke in = revoke_account();
    assert_int_equal(find_key_after(&in), OK);
}

static void test_both_forms_delete_keys(void **state)
{
    (void)state;
    struct revoke in = revoke_account(), older = revoke_account();
    FIELD_SET(revoke_fields, &in, struct revoke, deletes_api_keys, true);
    FIELD_SET(revoke_fields, &older, struct revoke, except, older.account);
    assert_int_equal(find_key_after(&in), ERR_NOT_FOUND);
    assert_int_equal(find_key_after(&older), ERR_NOT_FOUND);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_a_plain_revocation_keeps_keys),
                                       cmocka_unit_test(test_both_forms_delete_keys)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
