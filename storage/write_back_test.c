/* Compares each batch with the pages that really differ from a copy of the file. */
#include "storage/write_back.h"

#include <fcntl.h>
#include <limits.h>
#include <sys/param.h>
#include <unistd.h>

#include "node/base/endian.h"
#include "node/base/map.h"
#include "node/base/random.h"
#include "storage/disk.h"
#include "storage/durable.h"
#include "tests/support/test.h"

enum { TABLE = 1, PAGE = STATE_META_BYTES, META_PAGES = 2 };
enum { CHUNK = WRITE_BACK_CHUNK_PAGES, BATCH = WRITE_BACK_BATCH_PAGES_MIN };
enum { ROWS = 40 * CHUNK, SMALL = 1000, LARGE = 8 * PAGE, MAP_BYTES = 1 << 28 };

static struct {
    char dir[32];
    struct state *state;
    struct state_pin *pin;
    struct random random;
    int fd;
    uint64_t on_disk[MAP_BYTES / PAGE]; /* a sum of each page as it was last written back */
    unsigned batches, smallest, largest;
    unsigned rows_per_batch; /* that are committed during each batch */
    bool fails;
} world;

static void put(uint64_t row, size_t len)
{
    static uint8_t value[LARGE];
    uint8_t key[sizeof row];
    put_be(key, sizeof key, row);
    for (size_t at = 0; at < len; at += SMALL) { /* each page differs from its earlier contents */
        put_be(value + at, sizeof row, random_u64(&world.random));
    }
    assert_int_equal(rows_put(state_rows(world.state, 0), TABLE, bytes_of(key, sizeof key), bytes_of(value, len)), OK);
}

static void commit_random_rows(unsigned count, size_t len)
{
    assert_int_equal(state_begin(world.state), OK);
    for (unsigned i = 0; i < count; i++) {
        put(random_u64(&world.random) % ROWS, len);
    }
    assert_int_equal(state_commit(world.state), OK);
}

/* Returns the number of pages in the range that were dirty. */
static unsigned clean(off_t begin, off_t end)
{
    unsigned dirty = 0;
    uint8_t page[PAGE];
    for (off_t at = begin; at < end && pread(world.fd, page, PAGE, at) == PAGE; at += PAGE) {
        uint64_t sum = map_hash(bytes_of(page, PAGE));
        dirty += at / PAGE >= META_PAGES && world.on_disk[at / PAGE] != sum;
        world.on_disk[at / PAGE] = sum;
    }
    return dirty;
}

/* Takes the place of the C library's. */
int sync_file_range(int fd, off_t offset, off_t count, unsigned flags)
{
    (void)fd;
    assert_true(count > 0 && (flags & SYNC_FILE_RANGE_WRITE) != 0 && (flags & SYNC_FILE_RANGE_WAIT_AFTER) != 0);
    unsigned pages = clean(offset, offset + count);
    world.batches++;
    world.smallest = MIN(world.smallest, pages);
    world.largest = MAX(world.largest, pages);
    if (world.rows_per_batch > 0) {
        commit_random_rows(world.rows_per_batch, SMALL);
    }
    return world.fails ? -1 : 0;
}

/* Returns the number of pages that were left to the sync. */
static unsigned checkpoint(void)
{
    struct state_pin *pin;
    world.batches = world.largest = 0;
    world.smallest = UINT_MAX;
    assert_int_equal(state_pin(world.state, &pin), OK);
    assert_int_equal(state_write_back(world.state, world.pin), OK);
    state_pin_free(world.pin);
    world.pin = pin;
    return clean(0, (off_t)state_file_bytes(world.state));
}

static int set_up(void **unused)
{
    (void)unused;
    char path[PATH_MAX];
    memset(&world, 0, sizeof world);
    (void)snprintf(world.dir, sizeof world.dir, "/tmp/belfry-write-back-XXXXXX");
    assert_non_null(mkdtemp(world.dir));
    random_init_seed(&world.random, 1);
    const struct state_options options = {.dir = world.dir, .partitions = 1, .map_bytes = MAP_BYTES};
    assert_int_equal(state_open(&options, &world.state), OK);
    disk_path(world.dir, "data.mdb", path);
    world.fd = open(path, O_RDWR | O_CLOEXEC);
    assert_true(world.fd >= 0);
    commit_random_rows(2 * ROWS, SMALL);
    assert_in_range(checkpoint(), 0, BATCH - 1);
    assert_int_equal(world.largest, CHUNK);
    return 0;
}

static int tear_down(void **unused)
{
    (void)unused;
    close(world.fd);
    state_pin_free(world.pin);
    state_close(world.state);
    assert_int_equal(disk_remove_dir("/tmp", world.dir + strlen("/tmp/")), OK);
    return 0;
}

/* Scattered pages, then runs of large values, then a long free list that is consumed a little at a time. */
static void test_batches_are_sized_by_their_dirty_pages(void **unused)
{
    static const struct {
        unsigned rounds, commits, rows, len;
    } loads[] = {{6, 3, CHUNK, SMALL}, {4, 2, CHUNK / 4, LARGE}, {1, 400, 1, SMALL}, {6, 2, CHUNK, SMALL}};
    (void)unused;
    for (size_t i = 0; i < sizeof loads / sizeof *loads; i++) {
        for (unsigned round = 0; round < loads[i].rounds; round++) {
            for (unsigned commit = 0; commit < loads[i].commits; commit++) {
                commit_random_rows(loads[i].rows, loads[i].len);
            }
            assert_in_range(checkpoint(), 0, BATCH - 1);
            assert_in_range(world.smallest, BATCH, BATCH - 1 + CHUNK);
            assert_in_range(world.largest, BATCH, BATCH - 1 + CHUNK);
        }
    }
}

static void test_a_small_change_of_a_huge_file_is_left_to_the_sync(void **unused)
{
    (void)unused;
    assert_int_equal(ftruncate(world.fd, (off_t)100 << 30), 0);
    commit_random_rows(1, SMALL);
    assert_in_range(checkpoint(), 1, BATCH - 1);
    assert_int_equal(world.batches, 0);
}

static void test_further_passes_write_what_was_committed_meanwhile(void **unused)
{
    (void)unused;
    commit_random_rows(ROWS, SMALL);
    world.rows_per_batch = 1;
    assert_in_range(checkpoint(), 0, CHUNK);
}

static void test_it_ends_although_commits_outpace_it(void **unused)
{
    (void)unused;
    commit_random_rows(CHUNK, SMALL);
    world.rows_per_batch = CHUNK;
    assert_true(checkpoint() > BATCH);
}

static void test_a_failed_batch_saves_no_checkpoint(void **unused)
{
    (void)unused;
    world.fails = true;
    assert_int_equal(durable_save_state(disk_posix(), world.dir, ".", "durable", 1, world.state), ERR_IO);
    assert_false(disk_exists(world.dir, "durable"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_batches_are_sized_by_their_dirty_pages, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_a_small_change_of_a_huge_file_is_left_to_the_sync, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_further_passes_write_what_was_committed_meanwhile, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_it_ends_although_commits_outpace_it, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_a_failed_batch_saves_no_checkpoint, set_up, tear_down)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
