/* A row with a correct checksum can still break an invariant. */
#include "node/data/invariants.h"

#include <limits.h>
#include <unistd.h>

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

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_a_broken_invariant_names_kind_and_partition)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
