/* Checks when a follower holds committed entries, and what releases them. */
#include "node/partition/apply_pace.h"

#include <stdlib.h>

#include "node/partition/commit_notices.h"
#include "node/peers/peer_net.h"
#include "tests/support/test.h"

enum { OWN = 1, OTHER = 2 };

struct follower {
    struct node node;
    struct node_worker home;
    struct peer_net net;
    struct partition partitions[2];
};

/* A follower that has just released a batch. */
static int set_up(void **state)
{
    struct follower *follower = *state = mem_zalloc(sizeof *follower);
    follower->node.replica = OWN;
    follower->node.clock = clock_system();
    follower->node.partitions = follower->partitions;
    follower->node.partitions_len = ARRAY_LEN(follower->partitions);
    modules_create(&follower->node, (struct module *[]){&commit_notices_module, NULL});
    list_init(&follower->net.dials);
    follower->home.node = follower->partitions[1].node = &follower->node;
    follower->home.peers = &follower->net;
    follower->home.worker.stopping = true; /* it has no loop to wake */
    follower->home.worker.now_ms = clock_boot_ms(follower->node.clock);
    follower->partitions[1].home = &follower->home;
    follower->partitions[1].number = 1;
    follower->partitions[1].leader_replica = OTHER;
    assert_true(apply_pace_release(&follower->partitions[1]));
    assert_false(apply_pace_release(&follower->partitions[1]));
    return 0;
}

static int tear_down(void **state)
{
    struct follower *follower = *state;
    modules_destroy(&follower->node);
    free(follower);
    return 0;
}

static bool releases_after(struct follower *follower, int64_t ms)
{
    follower->home.worker.now_ms += ms;
    return apply_pace_release(&follower->partitions[1]);
}

static void test_entries_wait_for_the_interval_or_the_size_limit(void **state)
{
    struct follower *follower = *state;
    assert_false(releases_after(follower, 19));
    assert_true(releases_after(follower, 1));
    assert_false(releases_after(follower, 1));
    follower->partitions[1].building_bytes = 64 << 10;
    assert_true(releases_after(follower, 0));
}

static void test_only_followers_of_data_partitions_wait(void **state)
{
    struct follower *follower = *state;
    follower->partitions[1].leader_replica = OWN;
    assert_true(releases_after(follower, 0));
    follower->partitions[1].leader_replica = 0;
    assert_true(releases_after(follower, 0));
    follower->partitions[1].leader_replica = OTHER;
    follower->partitions[1].number = 0;
    assert_true(releases_after(follower, 0));
}

static void test_nothing_waits_for_a_second_after_a_read(void **state)
{
    struct follower *follower = *state;
    apply_pace_hurry(&follower->partitions[1], &follower->home);
    assert_true(releases_after(follower, 0));
    assert_true(releases_after(follower, 998));
    assert_true(releases_after(follower, 1));
    assert_false(releases_after(follower, 1));
}

static void test_nothing_waits_during_a_pause_or_a_watch(void **state)
{
    struct follower *follower = *state;
    follower->partitions[1].paused_until_ms = follower->home.worker.now_ms + 2;
    assert_true(releases_after(follower, 1));
    assert_false(releases_after(follower, 1));
    commit_notices_want(&follower->home);
    assert_true(releases_after(follower, 0));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_entries_wait_for_the_interval_or_the_size_limit, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_only_followers_of_data_partitions_wait, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_nothing_waits_for_a_second_after_a_read, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_nothing_waits_during_a_pause_or_a_watch, set_up, tear_down)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
