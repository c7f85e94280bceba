/* Which snapshots count as expired. */
#include "node/data/snapshot_expiry.h"

#include "tests/support/test.h"

extern struct module snapshot_expiry_module;

static void test_a_snapshot_before_the_first_commit_is_not_expired(void **state)
{
    static struct node node;
    (void)state;
    node.states[0] = mem_zalloc(snapshot_expiry_module.size);
    assert_false(snapshot_is_expired(&node, 0));
    assert_false(snapshot_is_expired(&node, 1));
    free(node.states[0]);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_a_snapshot_before_the_first_commit_is_not_expired)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
