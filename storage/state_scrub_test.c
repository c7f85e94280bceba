/* The sliced scrub finds what the check of a start finds, and nothing beside a running writer. */
#include "storage/state_scrub.h"

#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <unistd.h>

#include "node/base/endian.h"
#include "storage/disk.h"
#include "storage/state_check.h"
#include "tests/support/test.h"

enum { PARTITIONS = 3, KEY_BYTES = 200 /* long keys make a deep tree */, VALUE_BYTES_MAX = 6000, PAGE = 4096 };

struct fixture {
    char dir[64];
    struct state *state;
    struct random random;
    int fd;
    atomic_bool writer_is_done;
};

static int set_up(void **out)
{
    struct fixture *fixture = mem_zalloc(sizeof *fixture);
    char path[PATH_MAX];
    (void)snprintf(fixture->dir, sizeof fixture->dir, "/tmp/belfry-scrub-XXXXXX");
    assert_non_null(mkdtemp(fixture->dir));
    struct state_options options = {.dir = fixture->dir, .partitions = PARTITIONS, .map_bytes = 1ULL << 30};
    assert_int_equal(state_open(&options, &fixture->state), OK);
    disk_path(fixture->dir, "data.mdb", path);
    fixture->fd = open(path, O_RDWR | O_CLOEXEC);
    random_init_seed(&fixture->random, test_seed("state_scrub"));
    *out = fixture;
    return 0;
}

static int tear_down(void **arg)
{
    struct fixture *fixture = *arg;
    state_close(fixture->state);
    (void)close(fixture->fd);
    assert_int_equal(disk_remove_dir("/tmp", fixture->dir + strlen("/tmp/")), OK);
    free(fixture);
    return 0;
}

/* Commits that many random puts and deletions. It uses CHECK, because cmocka's assertions belong to the main thread. */
static void write_rows(struct fixture *fixture, int count)
{
    struct random *random = &fixture->random;
    uint8_t key[KEY_BYTES] = {0}, value[VALUE_BYTES_MAX];
    CHECK(state_begin(fixture->state) == OK);
    for (int i = 0; i < count; i++) {
        unsigned partition = (unsigned)below(random, PARTITIONS);
        struct rows *rows = state_rows(fixture->state, partition);
        uint64_t number = below(random, 150);
        size_t len = below(random, below(random, 30) == 0 ? sizeof value : 100);
        struct bytes name = bytes_of(key, sizeof key - number % 7);
        put_be(key, 2, number);
        random_fill(random, value, len);
        enum err err = below(random, 3) == 0 ? rows_del(rows, 1, name) : rows_put(rows, 1, name, bytes_of(value, len));
        CHECK(err == OK || err == ERR_NOT_FOUND);
        state_partition_edit(fixture->state, partition)->applied_index++;
    }
    CHECK(state_commit(fixture->state) == OK);
}

struct pass {
    struct state_slice slice;
    unsigned rows_per_slice; /* 0: a slice for each partition */
    unsigned rows, slices;
};

static void ignore_read(void *ctx, size_t bytes)
{
    (void)ctx;
    (void)bytes;
}

static bool should_end(void *ctx, bool at_partition_start)
{
    struct pass *pass = ctx;
    pass->rows++;
    return pass->rows_per_slice == 0 ? at_partition_start : pass->rows % pass->rows_per_slice == 0;
}

static struct pass scrub(struct fixture *fixture, unsigned rows_per_slice)
{
    struct pass pass = {.slice = {.did_read = ignore_read, .should_end = should_end, .ctx = &pass}, rows_per_slice};
    while (!pass.slice.is_last && pass.slice.fault[0] == 0) {
        enum err err = state_scrub_slice(fixture->state, &pass.slice);
        assert_true(err == OK || err == ERR_OVERLOADED);
        pass.slices++;
    }
    return pass;
}

static void note_fault(void *ctx, int partition, const char *text)
{
    (void)partition;
    (void)text;
    *(bool *)ctx = true;
}

static bool start_finds_a_fault(const struct fixture *fixture, struct tree_stats *out_stats)
{
    bool found = false;
    struct state_partition books[PARTITIONS];
    struct state_check check = {
        .dir = fixture->dir, .partitions = PARTITIONS, .fault = note_fault, .ctx = &found, .books = books};
    assert_int_equal(state_check_run(&check), OK);
    *out_stats = check.stats;
    return found;
}

static void flip(const struct fixture *fixture, uint64_t bit)
{
    uint8_t byte;
    assert_int_equal(pread(fixture->fd, &byte, 1, (off_t)(bit / 8)), 1);
    byte ^= (uint8_t)(1U << bit % 8);
    assert_int_equal(pwrite(fixture->fd, &byte, 1, (off_t)(bit / 8)), 1);
}

static void test_slices_cover_every_row_once(void **arg)
{
    struct fixture *fixture = *arg;
    struct tree_stats stats;
    assert_string_equal(scrub(fixture, 1).slice.fault, ""); /* an empty state */
    write_rows(fixture, 600);
    assert_false(start_finds_a_fault(fixture, &stats));
    for (unsigned rows_per_slice = 0; rows_per_slice < 40; rows_per_slice += 13) {
        struct pass pass = scrub(fixture, rows_per_slice);
        assert_string_equal(pass.slice.fault, "");
        assert_int_equal(pass.rows, stats.rows - 1); /* the first row is not asked about */
        assert_true(pass.slices >= PARTITIONS);
    }
}

/* Returns a bit in a page's header, in the head of one of its nodes, or anywhere in it. */
static uint64_t choose_bit(struct fixture *fixture, uint64_t pages)
{
    enum { HEADER = 16, LOWER_AT = 12, NODE_HEAD = 8 + 5 /* with the bytes that tell keys apart */ };
    struct random *random = &fixture->random;
    uint64_t page = (2 + below(random, pages - 2)) * PAGE, where = below(random, 3);
    uint16_t words[PAGE / 2];
    assert_int_equal(pread(fixture->fd, words, PAGE, (off_t)page), PAGE);
    unsigned lower = words[LOWER_AT / 2];
    if (where == 0 && lower > HEADER && lower < PAGE) {
        unsigned node = words[HEADER / 2 + below(random, (lower - HEADER + 1) / 2)];
        return (page + (node + below(random, NODE_HEAD)) % PAGE) * 8 + below(random, 8);
    }
    return page * 8 + below(random, (uint64_t)(where == 1 ? HEADER : PAGE) * 8);
}

/* An overflow run may be longer than its value. So a raised length shows only as pages that are used twice, and only a
 * walk of the whole tree is sure to see both uses. */
static bool is_in_overflow_length(const struct fixture *fixture, uint64_t bit)
{
    enum { FLAGS_AT = 10, LENGTH_AT = 12, OVERFLOW = 4 };
    uint64_t at = bit / 8 % PAGE;
    uint16_t flags;
    assert_int_equal(pread(fixture->fd, &flags, sizeof flags, (off_t)(bit / 8 - at + FLAGS_AT)), sizeof flags);
    return flags == OVERFLOW && at >= LENGTH_AT && at < LENGTH_AT + sizeof(uint32_t);
}

static void test_slices_find_each_flipped_bit_that_a_start_finds(void **arg)
{
    struct fixture *fixture = *arg;
    struct tree_stats stats, unused;
    int found = 0, runs = test_runs(150);
    write_rows(fixture, 400);
    assert_false(start_finds_a_fault(fixture, &stats));
    for (int i = 0; i < runs; i++) {
        uint64_t bit = choose_bit(fixture, stats.file_bytes / PAGE);
        flip(fixture, bit);
        if (!is_in_overflow_length(fixture, bit) && start_finds_a_fault(fixture, &unused)) {
            found++;
            if (scrub(fixture, 20).slice.fault[0] == 0) {
                fail_msg("bit %u of page %u was overlooked", (unsigned)(bit % (PAGE * 8)), (unsigned)(bit / PAGE / 8));
            }
        }
        flip(fixture, bit);
    }
    assert_true(found >= runs / 3);
}

static void test_a_partition_within_one_slice_is_compared_with_its_metadata(void **arg)
{
    struct fixture *fixture = *arg;
    write_rows(fixture, 100);
    assert_int_equal(state_begin(fixture->state), OK);
    state_partition_edit(fixture->state, 1)->set_hash++;
    assert_int_equal(state_commit(fixture->state), OK);
    struct pass pass = scrub(fixture, 0);
    assert_string_equal(pass.slice.fault, "partition 1: its rows differ from the counts or hash in its metadata");
    assert_int_equal(pass.slice.fault_partition, 1);
}

/* Installs a new state of a partition, as from another replica. */
static void install(struct fixture *fixture, unsigned partition)
{
    struct state *state = fixture->state;
    struct state_partition metadata = {.applied_index = 1};
    bool is_clear;
    CHECK(state_begin(state) == OK && state_stage_clear(state, partition, SIZE_MAX, &is_clear) == OK && is_clear);
    CHECK(state_commit(state) == OK);
    CHECK(state_begin(state) == OK && state_stage_switch(state, partition, &metadata) == OK);
    CHECK(state_commit(state) == OK);
}

static void *keep_writing(void *arg)
{
    struct fixture *fixture = arg;
    for (int i = 1; i <= test_runs(600); i++) {
        write_rows(fixture, 20);
        if (i % 50 == 0) {
            install(fixture, (unsigned)below(&fixture->random, PARTITIONS));
        }
    }
    atomic_store(&fixture->writer_is_done, true);
    return NULL;
}

static void test_writes_deletions_and_installs_cause_no_fault(void **arg)
{
    struct fixture *fixture = *arg;
    struct pass pass;
    pthread_t writer;
    unsigned passes = 0;
    assert_int_equal(pthread_create(&writer, NULL, keep_writing, fixture), 0);
    do {
        pass = scrub(fixture, passes++ % 2 * 30);
    } while (pass.slice.fault[0] == 0 && !atomic_load(&fixture->writer_is_done));
    assert_int_equal(pthread_join(writer, NULL), 0);
    assert_string_equal(pass.slice.fault, "");
    assert_string_equal(scrub(fixture, 0).slice.fault, "");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_slices_cover_every_row_once),
        TEST(test_slices_find_each_flipped_bit_that_a_start_finds),
        TEST(test_a_partition_within_one_slice_is_compared_with_its_metadata),
        TEST(test_writes_deletions_and_installs_cause_no_fault),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
