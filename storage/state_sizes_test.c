/* The writer's count of bytes agrees with the check at the start, and with the pages that a snapshot takes. */
#include "storage/state_sizes.h"

#include "node/base/endian.h"
#include "storage/disk.h"
#include "storage/state_check.h"
#include "storage/state_drop.h"
#include "storage/state_space.h"
#include "tests/support/test.h"

enum { TABLE = 1, PARTITIONS = 3, VALUE_MAX = 60000 };

static uint8_t zeros[VALUE_MAX];

static struct state *open_in(const char *dir)
{
    const struct state_options options = {.dir = dir, .partitions = PARTITIONS, .map_bytes = 1 << 26};
    struct state *state;
    assert_int_equal(state_open(&options, &state), OK);
    return state;
}

static void put(struct rows *rows, uint64_t number, size_t len)
{
    uint8_t key[8];
    put_be(key, sizeof key, number);
    assert_int_equal(rows_put(rows, TABLE, bytes_of(key, sizeof key), bytes_of(zeros, len)), OK);
}

static void on_fault(void *ctx, int partition, const char *text)
{
    (void)ctx;
    fail_msg("%d: %s", partition, text);
}

static struct state *compare_and_reopen(struct state *state, const char *dir)
{
    struct state_partition metadata[PARTITIONS];
    struct state_size sizes[PARTITIONS], counted = state_size(state, 1);
    struct state_check check = {
        .dir = dir, .partitions = PARTITIONS, .fault = on_fault, .books = metadata, .sizes = sizes};
    state_close(state);
    assert_int_equal(state_check_run(&check), OK);
    assert_int_equal(counted.live, sizes[1].live);
    assert_int_equal(counted.staged, sizes[1].staged);
    state = open_in(dir);
    state_sizes_init(state, sizes);
    return state;
}

static void change_at_random(struct state *state, struct random *random)
{
    uint64_t what = below(random, 10);
    uint8_t key[8] = {[7] = (uint8_t)below(random, 8)};
    bool is_clear;
    if (what < 7) {
        put(what == 0 ? state_stage_rows(state, 1) : state_rows(state, 1), key[7], below(random, 5000));
    } else if (what < 9) {
        enum err err = rows_del(state_rows(state, 1), TABLE, bytes_of(key, sizeof key));
        assert_true(err == OK || err == ERR_NOT_FOUND);
    } else {
        assert_int_equal(state_stage_clear(state, 1, 4, &is_clear), OK);
        assert_int_equal(is_clear ? state_drop(state, 1, 1, 1) : OK, OK);
    }
}

static void test_the_count_survives_aborts_drops_and_restarts(void **unused)
{
    (void)unused;
    char dir[] = "/tmp/belfry-sizes-XXXXXX";
    struct random random;
    random_init_seed(&random, test_seed(__func__));
    assert_non_null(mkdtemp(dir));
    struct state *state = open_in(dir);
    for (unsigned round = 1; round <= 400; round++) {
        assert_int_equal(state_begin(state), OK);
        change_at_random(state, &random);
        if (below(&random, 4) == 0) {
            state_abort(state);
        } else {
            assert_int_equal(state_commit(state), OK);
        }
        if (round % 20 == 0) {
            state = compare_and_reopen(state, dir);
        }
    }
    state_close(state);
    assert_int_equal(disk_remove_dir("/tmp", dir + strlen("/tmp/")), OK);
}

static void test_a_snapshot_takes_about_as_much_as_is_counted(void **unused)
{
    (void)unused;
    static const size_t lens[] = {20, 200, 700, 1500, 3000, VALUE_MAX};
    for (size_t i = 0; i < ARRAY_LEN(lens); i++) {
        char dir[] = "/tmp/belfry-sizes-XXXXXX";
        assert_non_null(mkdtemp(dir));
        struct state *state = open_in(dir);
        assert_int_equal(state_begin(state), OK);
        put(state_stage_rows(state, 2), 0, 20);
        for (uint64_t number = 0; number < 500000 / lens[i]; number++) {
            put(state_stage_rows(state, 1), number, lens[i]);
        }
        assert_int_equal(state_commit(state), OK);
        assert_in_range(100 * state_used_bytes(state) / state_size(state, 1).staged, 65, 105);
        assert_in_range(100 * state_used_bytes(state) / state_copy_size(state, 1).staged, 100, 105);
        state_close(state);
        assert_int_equal(disk_remove_dir("/tmp", dir + strlen("/tmp/")), OK);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_the_count_survives_aborts_drops_and_restarts),
                                       cmocka_unit_test(test_a_snapshot_takes_about_as_much_as_is_counted)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
