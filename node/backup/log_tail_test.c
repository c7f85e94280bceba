/* Which entries of a survivor's log continue a restored state. */
#include "node/backup/log_tail.h"

#include <stdlib.h>

#include "storage/disk_names.h"
#include "tests/support/test.h"

/* The survivor has applied entry 4, and logged 5 to 7 in term 2. Returns the last index of the result. */
static uint64_t index_after_log(uint64_t restored_index, uint64_t restored_term)
{
    char dir[] = "/tmp/belfry-log-tail-XXXXXX", why[256];
    struct raft_group_entry entries[] = {{5, 2, ENTRY_BARRIER}, {6, 2, ENTRY_BARRIER}, {7, 2, ENTRY_BARRIER}};
    struct raft_group_start start = {
        .applied_index = 4, .applied_term = 2, .entries = entries, .entries_len = ARRAY_LEN(entries)};
    const struct log_tail tail = {.recovery = {.data = dir, .partitions = 1, .starts = &start}};
    struct state *state;
    assert_non_null(mkdtemp(dir));
    assert_int_equal(state_open(&(struct state_options){.dir = dir, .partitions = 1, .map_bytes = 64 << 20}, &state),
                     OK);
    assert_int_equal(state_begin(state), OK);
    state_partition_edit(state, 0)->applied_index = restored_index;
    state_partition_edit(state, 0)->applied_term = restored_term;
    assert_int_equal(state_commit(state), OK);
    assert_int_equal(log_tail_apply(&tail, state, why, sizeof why), OK);
    uint64_t index = state_applied_index(state, 0);
    state_close(state);
    assert_int_equal(disk_remove_dir("/tmp", dir + sizeof "/tmp"), OK);
    return index;
}

static void test_entries_that_continue_the_backup_are_applied(void **state)
{
    (void)state;
    assert_int_equal(index_after_log(4, 2), 7);
    assert_int_equal(index_after_log(5, 2), 7);
}

static void test_entries_that_the_cluster_has_replaced_are_left_out(void **state)
{
    (void)state;
    assert_int_equal(index_after_log(5, 3), 5);
    assert_int_equal(index_after_log(6, 3), 6);
    assert_int_equal(index_after_log(9, 3), 9);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_entries_that_continue_the_backup_are_applied),
        cmocka_unit_test(test_entries_that_the_cluster_has_replaced_are_left_out),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
