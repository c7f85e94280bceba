/* A row with a correct checksum can still break an invariant. */
#include "node/data/invariants.h"

#include <limits.h>
#include <unistd.h>

#include "actors/auth/claim.h"
#include "actors/shared/follow_up.h"
#include "actors/shared/message_table.h"
#include "storage/disk.h"
#include "storage/state.h"
#include "tests/support/test.h"

enum { PARTITIONS = 3 };
static const uint64_t last_entries[PARTITIONS] = {0, 0, 1};

static void write_state(const char *data, bool has_stray_row)
{
    char path[PATH_MAX];
    struct state *state;
    disk_path(data, "state", path);
    struct state_options options = {.dir = path, .partitions = PARTITIONS, .map_bytes = 1 << 24};
    assert_int_equal(state_open(&options, &state), OK);
    assert_int_equal(state_begin(state), OK);
    state_partition_edit(state, 2)->applied_index = 1;
    if (has_stray_row) {
        assert_int_equal(rows_put(state_rows(state, 2), TABLE_MESSAGE, BYTES_LIT("key"), BYTES_LIT("value")), OK);
    }
    assert_int_equal(state_commit(state), OK);
    state_close(state);
}

static void test_a_broken_invariant_names_kind_and_partition(void **unused)
{
    (void)unused;
    char data[] = "/tmp/belfry-invariants-XXXXXX";
    struct buf broken = {0};
    assert_non_null(mkdtemp(data));
    assert_int_not_equal(invariants_check(data, PARTITIONS, last_entries, &broken), OK);

    write_state(data, false);
    assert_int_equal(invariants_check(data, PARTITIONS, last_entries, &broken), OK);
    assert_int_equal(broken.len, 0);

    write_state(data, true);
    assert_int_equal(invariants_check(data, PARTITIONS, last_entries, &broken), OK);
    assert_true(bytes_is(buf_bytes(&broken), "invariants: the rows of messages in partition 2 are inconsistent\n"));

    buf_free(&broken);
    assert_int_equal(disk_remove_dir(data, "state"), OK);
    assert_int_equal(rmdir(data), 0);
}

/* Partition 1 has an address of a missing account of partition 2. */
static void write_leak(const char *data, bool is_being_freed)
{
    char path[PATH_MAX];
    struct state *state;
    struct arena arena = {0};
    struct address name = {1, BYTES_LIT("eada@example.org")};
    disk_path(data, "state", path);
    struct state_options options = {.dir = path, .partitions = PARTITIONS, .map_bytes = 1 << 24};
    assert_int_equal(state_open(&options, &state), OK);
    assert_int_equal(state_begin(state), OK);
    state_partition_edit(state, 1)->applied_index = state_partition_edit(state, 2)->applied_index = 1;
    struct command_context ctx = {.arena = &arena, .partition = is_being_freed ? 2 : 1, .partitions = 2, .order_ms = 1};
    ctx.rows = state_rows(state, ctx.partition);
    if (is_being_freed) {
        assert_int_equal(follow_up_send(&ctx, KIND_AUTH, AUTH_CLOSE_CLAIM, name, &(struct claim_in){0}), OK);
    } else {
        assert_int_equal(name_put(&ctx, name.key, id_make(1, 2, 1)), OK);
    }
    assert_int_equal(state_commit(state), OK);
    state_close(state);
    arena_close(&arena);
}

static void test_unfinished_work_is_no_violation(void **unused)
{
    (void)unused;
    char data[] = "/tmp/belfry-invariants-XXXXXX";
    const uint64_t with_unapplied_entry[PARTITIONS] = {0, 1, 2};
    struct buf broken = {0};
    assert_non_null(mkdtemp(data));
    write_leak(data, false);
    assert_int_equal(invariants_check(data, PARTITIONS, last_entries, &broken), OK);
    assert_true(bytes_start_with(buf_bytes(&broken), BYTES_LIT("invariants: leaked_names in partition 1: an email")));

    broken.len = 0;
    assert_int_equal(invariants_check(data, PARTITIONS, with_unapplied_entry, &broken), OK);
    write_leak(data, true);
    assert_int_equal(invariants_check(data, PARTITIONS, last_entries, &broken), OK);
    assert_int_equal(broken.len, 0);

    buf_free(&broken);
    assert_int_equal(disk_remove_dir(data, "state"), OK);
    assert_int_equal(rmdir(data), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_a_broken_invariant_names_kind_and_partition),
                                       cmocka_unit_test(test_unfinished_work_is_no_violation)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
