/* Read sets against a real state. */
#include "node/exec/background/read_set.h"

#include <stdio.h>

#include "tests/support/test.h"

enum { GOT = 7, SOUGHT = 64, SOUGHT_BACK = STATE_TABLES - 1, OTHER = 8 };

struct fixture {
    char dir[32];
    struct state *state;
    struct read_set set;
};

static int64_t count_found(struct rows *rows)
{
    struct bytes key, value;
    return (rows_get(rows, GOT, BYTES_LIT("key"), &value) == OK) +
           (rows_seek_ge(rows, SOUGHT, BYTES_NONE, &key, &value) == OK) +
           (rows_seek_lt(rows, SOUGHT_BACK, BYTES_LIT("z"), &key, &value) == OK);
}

static int setup(void **out)
{
    struct fixture *f = *out = mem_alloc(sizeof *f);
    *f = (struct fixture){.dir = "/tmp/belfry-read-set-XXXXXX"};
    assert_non_null(mkdtemp(f->dir));
    const struct state_options options = {.dir = f->dir, .partitions = 3, .map_bytes = 1 << 24};
    assert_int_equal(state_open(&options, &f->state), OK);
    assert_int_equal(state_begin(f->state), OK);
    assert_int_equal(read_set_record(&f->set, count_found, state_rows(f->state, 1)), 0);
    return 0;
}

static int teardown(void **fixture)
{
    struct fixture *f = *fixture;
    char command[64];
    state_abort(f->state);
    state_close(f->state);
    (void)snprintf(command, sizeof command, "rm -r %s", f->dir);
    free(f);
    return system(command);
}

/* Applies an entry that puts or deletes one row, and returns its index. */
static uint64_t apply(struct fixture *f, unsigned partition, uint8_t table, bool deletes)
{
    struct rows *rows = state_rows(f->state, partition);
    struct bytes key = BYTES_LIT("key");
    assert_int_equal(deletes ? rows_del(rows, table, key) : rows_put(rows, table, key, BYTES_NONE), OK);
    return ++state_partition_edit(f->state, partition)->applied_index;
}

static void test_each_put_and_delete_in_a_read_table_is_a_change(void **fixture)
{
    static const uint8_t tables[] = {GOT, SOUGHT, SOUGHT_BACK};
    struct fixture *f = *fixture;
    for (size_t i = 0; i < 2 * ARRAY_LEN(tables); i++) {
        bool deletes = i % 2 == 1;
        uint64_t index = apply(f, 1, tables[i / 2], deletes);
        assert_true(read_set_has_changed(&f->set, f->state, 1, index - 1));
        assert_false(read_set_has_changed(&f->set, f->state, 1, index));
        assert_int_equal(read_set_record(&f->set, count_found, state_rows(f->state, 1)), deletes ? 0 : 1);
    }
}

static void test_other_tables_and_partitions_are_no_change(void **fixture)
{
    struct fixture *f = *fixture;
    (void)apply(f, 1, OTHER, false);
    (void)apply(f, 0, GOT, false);
    (void)apply(f, 2, GOT, false);
    assert_false(read_set_has_changed(&f->set, f->state, 1, 0));
}

static void test_a_change_stays_while_its_transaction_is_repeated(void **fixture)
{
    struct fixture *f = *fixture;
    (void)apply(f, 1, GOT, false);
    (void)apply(f, 1, GOT, true);
    state_abort(f->state);
    assert_int_equal(state_begin(f->state), OK);
    assert_int_equal(apply(f, 1, GOT, false), 1);
    assert_true(read_set_has_changed(&f->set, f->state, 1, 1));
}

static enum err fail_to_get(struct rows *rows, uint8_t table, struct bytes key, struct bytes *out)
{
    (void)rows, (void)table, (void)key, (void)out;
    return ERR_IO;
}

static int64_t get_one(struct rows *rows)
{
    struct bytes value;
    return rows_get(rows, GOT, BYTES_LIT("key"), &value);
}

static void test_a_failed_read_is_never_kept(void **fixture)
{
    struct fixture *f = *fixture;
    struct rows failing = {&(const struct rows_ops){.get = fail_to_get}};
    assert_int_equal(read_set_record(&f->set, get_one, &failing), ERR_IO);
    assert_true(read_set_has_changed(&f->set, f->state, 1, 0));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_each_put_and_delete_in_a_read_table_is_a_change, setup, teardown),
        cmocka_unit_test_setup_teardown(test_other_tables_and_partitions_are_no_change, setup, teardown),
        cmocka_unit_test_setup_teardown(test_a_change_stays_while_its_transaction_is_repeated, setup, teardown),
        cmocka_unit_test_setup_teardown(test_a_failed_read_is_never_kept, setup, teardown)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
