#include "actors/shared/quota.h"

#include "actors/services/known_usage.h"
#include "actors/services/leaders.h"
#include "tests/support/model_rows.h"
#include "tests/support/test.h"

enum { TABLE = 77 };

static void test_settings(void **state)
{
    (void)state;
    struct quotas quotas;
    struct buf why = {0};
    assert_true(quotas_parse("", &quotas, &why));
    int64_t usual = quotas.list[QUOTA_TOPICS];
    assert_true(usual > 0 && usual < INT64_MAX);
    assert_int_equal(quotas.list[QUOTA_SPACE_FILE_MIB], INT64_MAX);
    assert_true(quotas_parse("space-file-mib=2", &quotas, &why));
    assert_int_equal(quotas.list[QUOTA_SPACE_FILE_MIB], 2 << 20);
    assert_true(quotas_parse("storage-mib=0.5GiB", &quotas, &why));
    assert_int_equal(quotas.list[QUOTA_STORAGE_MIB], 512 << 20);
    assert_true(quotas_parse("topics=7", &quotas, &why));
    assert_int_equal(quotas.list[QUOTA_TOPICS], 7);
    assert_true(quotas_parse("topics=off", &quotas, &why));
    assert_int_equal(quotas.list[QUOTA_TOPICS], INT64_MAX);
    assert_true(quotas_parse("off", &quotas, &why));
    assert_int_equal(quotas.list[QUOTA_TOPICS], INT64_MAX);
    assert_int_equal(why.len, 0);
    static const char *const bad[] = {"topics", "topics=", "topics=-1", "tropics=7", "topics=7 off"};
    for (size_t i = 0; i < ARRAY_LEN(bad); i++) {
        why.len = 0;
        assert_false(quotas_parse(bad[i], &quotas, &why));
        assert_true(why.len > 0);
    }
    buf_free(&why);
}

/* What the partitions of a small cluster hold; partition 1 is the first. */
static struct model_rows partitions[3];

static struct rows *rows_of(struct procedure *p, unsigned partition)
{
    (void)p;
    return &partitions[partition - 1].rows;
}

static unsigned down;    /* a partition, or 0 */
static int64_t known[4]; /* by partition, of the account that was checked last */

static void serve(struct procedure *p, uint32_t service, void *raw)
{
    struct unreachable_request *leader = raw;
    struct known_usage_request *usage = raw;
    (void)p;
    if (service == SERVICE_UNREACHABLE) {
        leader->is_unreachable = leader->is_down = leader->partition == down;
    } else if (usage->stores) {
        known[usage->counter.partition] = usage->used;
    } else {
        usage->used = known[usage->counter.partition];
    }
}

static const struct procedure_services services = {.rows = rows_of, .ask = serve};

static int64_t left_in(struct procedure *p, unsigned home, int64_t adds)
{
    int64_t left;
    assert_int_equal(quota_left(p, &(struct quota_ask){QUOTA_TOPICS, TABLE, p->caller.account, home, adds}, &left), OK);
    return left;
}

static void test_a_partition_that_is_down_counts_as_last_seen(void **state)
{
    (void)state;
    struct quotas quotas = {{10}};
    struct id ada = id_make(1, 1, 1);
    struct procedure p = {.partitions = 3, .services = &services, .quotas = &quotas, .caller = {.account = ada}};
    for (int i = 0; i < 3; i++) {
        model_rows_init(&partitions[i]);
        assert_int_equal(quota_count(&partitions[i].rows, TABLE, ada, 1), OK);
    }
    assert_int_equal(left_in(&p, 3, 8), 8); /* does not fit */
    down = 3;
    assert_int_equal(left_in(&p, 1, 0), 10 - 1 - 1);
    down = 0;
    assert_int_equal(left_in(&p, 3, 7), 8);
    down = 3;
    assert_int_equal(left_in(&p, 1, 0), 10 - 1 - 8);
    down = 0;
    for (int i = 0; i < 3; i++) {
        model_rows_close(&partitions[i]);
    }
}

static void test_what_an_account_has_elsewhere_is_taken_off(void **state)
{
    (void)state;
    struct quotas quotas = {{10}};
    struct id ada = id_make(1, 1, 1), bob = id_make(1, 1, 2), none = {{0}};
    struct procedure p = {.partitions = 3, .services = &services, .quotas = &quotas, .caller = {.account = ada}};
    int64_t used;
    for (int i = 0; i < 3; i++) {
        model_rows_init(&partitions[i]);
        assert_int_equal(quota_count(&partitions[i].rows, TABLE, ada, i + 1), OK); /* 1, 2 and 3 */
        assert_int_equal(quota_count(&partitions[i].rows, TABLE, bob, 5), OK);
        assert_int_equal(quota_count(&partitions[i].rows, TABLE, none, 5), OK);
    }
    assert_int_equal(left_in(&p, 2, 0), 10 - 1 - 3);
    p.caller.account = bob;
    assert_int_equal(left_in(&p, 2, 0), 0);
    p.caller.role = ROLE_ADMIN;
    assert_int_equal(left_in(&p, 2, 0), INT64_MAX);
    assert_int_equal(quota_count(&partitions[0].rows, TABLE, ada, -1), OK);
    assert_int_equal(quota_used(&partitions[0].rows, TABLE, ada, &used), OK);
    assert_int_equal(used, 0);
    assert_int_equal(partitions[0].len, 1); /* an account that has nothing has no row */
    for (int i = 0; i < 3; i++) {
        model_rows_close(&partitions[i]);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_settings),
        cmocka_unit_test(test_a_partition_that_is_down_counts_as_last_seen),
        cmocka_unit_test(test_what_an_account_has_elsewhere_is_taken_off),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
