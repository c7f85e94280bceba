/* Free pages count as reusable only when no reader needs them. */
#include "storage/state_space.h"

#include "storage/disk.h"
#include "tests/support/test.h"

enum { TABLE = 1, LARGE = 1 << 20, READERS = 2 };

static uint8_t zeros[LARGE];

static void commit_row(struct state *state, uint8_t key, size_t len)
{
    assert_int_equal(state_begin(state), OK);
    assert_int_equal(rows_put(state_rows(state, 0), TABLE, bytes_of(&key, 1), bytes_of(zeros, len)), OK);
    assert_int_equal(state_commit(state), OK);
}

/* Each reader is the last to see one large row. Their order in LMDB's reader table must not matter. */
static void check_readers(struct state *state, struct state_reader *older, struct state_reader *newer)
{
    commit_row(state, 'a', LARGE);
    commit_row(state, 'b', LARGE);
    assert_int_equal(state_reader_renew(older), OK);
    commit_row(state, 'a', 1);
    commit_row(state, 'c', 1); /* the pages that a commit frees are held until the next one */
    assert_int_equal(state_reader_renew(newer), OK);
    commit_row(state, 'b', 1);
    commit_row(state, 'd', 1);

    assert_int_equal(state_used_bytes(state) / LARGE, 0);
    assert_int_equal(state_free_pages(state, 0).reusable_bytes / LARGE, 0);
    assert_int_equal(state_free_pages(state, state_reader_txn(older)).retained_bytes, 0);
    assert_int_equal(state_free_pages(state, state_reader_txn(newer)).retained_bytes / LARGE, 1);
    state_reader_reset(older);
    assert_int_equal(state_free_pages(state, 0).reusable_bytes / LARGE, 1);
    state_reader_reset(newer);
    assert_int_equal(state_free_pages(state, 0).reusable_bytes / LARGE, 2);
}

static void test_the_oldest_reader_bounds_the_reusable_pages(void **unused)
{
    (void)unused;
    for (unsigned older = 0; older < READERS; older++) {
        char dir[] = "/tmp/belfry-space-XXXXXX";
        const struct state_options options = {.dir = dir, .partitions = 1, .map_bytes = 1 << 24};
        struct state *state;
        struct state_reader *readers[READERS];
        assert_non_null(mkdtemp(dir));
        assert_int_equal(state_open(&options, &state), OK);
        for (unsigned i = 0; i < READERS; i++) {
            assert_int_equal(state_reader_new(state, &readers[i]), OK);
        }
        check_readers(state, readers[older], readers[1 - older]);
        for (unsigned i = 0; i < READERS; i++) {
            state_reader_free(readers[i]);
        }
        state_close(state);
        assert_int_equal(disk_remove_dir("/tmp", dir + strlen("/tmp/")), OK);
    }
}

static void test_scattered_pages_are_not_reusable(void **unused)
{
    enum { ROWS = 250, TWO_PAGES = 8000, HALF = ROWS / 2 * TWO_PAGES };
    char dir[] = "/tmp/belfry-space-XXXXXX";
    struct state *state;
    (void)unused;
    assert_non_null(mkdtemp(dir));
    assert_int_equal(state_open(&(struct state_options){.dir = dir, .partitions = 1, .map_bytes = 1 << 24}, &state),
                     OK);
    for (unsigned key = 0; key < ROWS; key++) {
        commit_row(state, (uint8_t)key, TWO_PAGES);
    }
    for (unsigned key = 0; key < ROWS; key += 2) {
        commit_row(state, (uint8_t)key, 1);
    }
    assert_true(state_free_pages(state, 0).scattered_bytes > HALF - HALF / 4);
    assert_true(state_free_pages(state, 0).reusable_bytes < HALF / 4);
    for (unsigned key = 1; key < ROWS; key += 2) {
        commit_row(state, (uint8_t)key, 1);
    }
    assert_true(state_free_pages(state, 0).reusable_bytes > HALF + HALF / 2);
    state_close(state);
    assert_int_equal(disk_remove_dir("/tmp", dir + strlen("/tmp/")), OK);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_the_oldest_reader_bounds_the_reusable_pages),
                                       cmocka_unit_test(test_scattered_pages_are_not_reusable)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
