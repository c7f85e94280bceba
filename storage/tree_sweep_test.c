/* A walk in file order finds what one in key order finds, with few reads, and with any amount of memory. */
#include "storage/tree_sweep.h"

#include <fcntl.h>
#include <limits.h>
#include <malloc.h>
#include <sys/param.h>
#include <unistd.h>

#include "storage/disk.h"
#include "storage/row.h"
#include "storage/tree.h"
#include "tests/support/test.h"

enum { PAGE = TREE_PAGE_BYTES, MIB = 1 << 20, SHORT_KEY = 16, LONG_KEY = 300, VALUE_BYTES_MAX = 9000, COMMITS = 10 };

static char dir[64], path[PATH_MAX];
static struct state *state;
static struct random generator;

static int set_up(void **unused)
{
    (void)unused;
    (void)snprintf(dir, sizeof dir, "/tmp/belfry-sweep-XXXXXX");
    assert_non_null(mkdtemp(dir));
    disk_path(dir, "data.mdb", path);
    random_init_seed(&generator, test_seed("tree_sweep"));
    return state_open(&(struct state_options){.dir = dir, .partitions = 1, .map_bytes = 1ULL << 30}, &state) != OK;
}

static int tear_down(void **unused)
{
    (void)unused;
    state_close(state);
    return disk_remove_dir("/tmp", dir + strlen("/tmp/")) != OK;
}

/* Random keys scatter the leaves, and long ones make a deep tree. */
static void write_rows(unsigned count, size_t key_len)
{
    static const uint8_t value[VALUE_BYTES_MAX];
    uint8_t key[LONG_KEY];
    for (unsigned commit = 0; commit < COMMITS; commit++) {
        assert_int_equal(state_begin(state), OK);
        for (unsigned i = 0; i < count / COMMITS; i++) {
            size_t len = below(&generator, below(&generator, 10) == 0 ? sizeof value : 900);
            random_fill(&generator, key, key_len);
            assert_int_equal(rows_put(state_rows(state, 0), 1, bytes_of(key, key_len), bytes_of(value, len)), OK);
        }
        assert_int_equal(state_commit(state), OK);
    }
}

struct outcome {
    atomic_uint_fast64_t hash, reads, progress, faults, heap_max;
    uint64_t reads_max; /* 0: no limit */
    struct tree_stats stats;
};

static void on_row(void *ctx, unsigned thread, struct bytes key, struct bytes value)
{
    (void)thread;
    ((struct outcome *)ctx)->hash += row_sum(key, value);
}

static void on_fault(void *ctx, const char *text)
{
    (void)text;
    ((struct outcome *)ctx)->faults++;
}

static uint64_t heap_bytes(void)
{
    struct mallinfo2 info = mallinfo2();
    return info.uordblks + info.hblkhd;
}

static bool may_read(void *ctx)
{
    struct outcome *outcome = ctx;
    uint64_t heap = outcome->heap_max == 0 ? 0 : heap_bytes(); /* only if the test has asked */
    outcome->heap_max = MAX(outcome->heap_max, heap);
    return ++outcome->reads != outcome->reads_max;
}

static enum err walk(size_t sweep_bytes, unsigned threads, struct outcome *out)
{
    struct tree_visit visit = {.threads = threads,
                               .row = on_row,
                               .fault = on_fault,
                               .ctx = out,
                               .bytes_read = &out->progress,
                               .sweep_bytes = sweep_bytes,
                               .may_read = may_read};
    return tree_walk(path, &visit, &out->stats);
}

/* Returns whether they find a fault. */
static bool compare_orders(size_t sweep_bytes, unsigned threads)
{
    struct outcome by_key = {0}, by_file = {0};
    assert_int_equal(walk(0, 1, &by_key), OK);
    assert_int_equal(walk(sweep_bytes, threads, &by_file), OK);
    assert_int_equal(by_file.faults > 0, by_key.faults > 0);
    if (by_key.faults == 0) {
        assert_int_equal(by_file.hash, by_key.hash);
        assert_int_equal(by_file.progress, by_key.progress);
        assert_int_equal(by_file.stats.pages, by_key.stats.pages);
    }
    return by_key.faults > 0;
}

static void test_each_row_is_visited_once_at_any_depth_and_memory(void **unused)
{
    (void)unused;
    assert_false(compare_orders(MIB, 1));
    for (unsigned rows = COMMITS; rows < 3000; rows *= 4) {
        write_rows(rows, LONG_KEY);
        for (size_t memory = PAGE; memory <= MIB; memory *= 4) {
            assert_false(compare_orders(memory, 1));
            assert_false(compare_orders(memory, TREE_THREADS_MAX));
        }
    }
}

static void test_both_orders_find_the_same_flipped_bits(void **unused)
{
    enum { HEADER = 16, NODE_BYTES = 14 }; /* a node's header, and the bytes that tell keys apart */
    (void)unused;
    write_rows(300, LONG_KEY);
    int fd = open(path, O_RDWR | O_CLOEXEC), found = 0, runs = test_runs(400);
    uint64_t pages = (uint64_t)lseek(fd, 0, SEEK_END) / PAGE;
    for (int i = 0; i < runs; i++) {
        uint16_t intact[PAGE / 2];
        uint8_t flipped[PAGE];
        off_t page = (off_t)(below(&generator, pages) * PAGE);
        assert_int_equal(pread(fd, intact, PAGE, page), PAGE);
        memcpy(flipped, intact, PAGE);
        size_t node = intact[HEADER / 2 + below(&generator, 3)];
        size_t at = i % 4 == 0 ? below(&generator, HEADER) : node + below(&generator, NODE_BYTES);
        flipped[at % PAGE] ^= (uint8_t)(1U << below(&generator, 8));
        assert_int_equal(pwrite(fd, flipped, PAGE, page), PAGE);
        found += compare_orders((size_t)PAGE << below(&generator, 8), 1 + (unsigned)below(&generator, 3));
        assert_int_equal(pwrite(fd, intact, PAGE, page), PAGE);
    }
    (void)close(fd);
    assert_true(found >= runs / 5);
}

static void test_reads_are_few_and_grow_with_the_file(void **unused)
{
    struct outcome small = {0}, large = {0}, tight = {0};
    (void)unused;
    random_init_seed(&generator, 1); /* the counts depend on the layout */
    write_rows(4000, SHORT_KEY);
    assert_int_equal(walk(MIB, 1, &small), OK);
    write_rows(36000, SHORT_KEY);
    assert_int_equal(walk(MIB, 1, &large), OK);
    assert_in_range(large.reads, 1, large.stats.pages / 15);
    assert_in_range(large.reads, 1, 12 * small.reads);

    /* The queues need several times this memory. A sanitizer's allocator reports no sizes. */
    uint64_t memory = MIB / 8, buffer = MIB / 2, before = heap_bytes();
    tight.heap_max = before;
    assert_int_equal(walk(memory, 1, &tight), OK);
    assert_int_equal(tight.hash, large.hash);
    assert_in_range(tight.reads, large.reads, large.stats.pages / 3);
    assert_in_range(tight.heap_max - before, 0, buffer + 3 * memory); /* capacities double */
}

static void test_a_cancelled_walk_reports_no_fault(void **unused)
{
    struct outcome outcome = {.reads_max = 3};
    (void)unused;
    write_rows(300, LONG_KEY);
    assert_int_equal(walk(MIB, 1, &outcome), ERR_SHUTTING_DOWN);
    assert_int_equal(outcome.reads, 3);
    assert_int_equal(outcome.faults, 0);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_each_row_is_visited_once_at_any_depth_and_memory),
        TEST(test_both_orders_find_the_same_flipped_bits),
        TEST(test_reads_are_few_and_grow_with_the_file),
        TEST(test_a_cancelled_walk_reports_no_fault),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
