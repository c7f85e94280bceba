/* A guarded read touches no page that is not in memory, and ends with the rows of an unguarded one. This test stands in
 * for the kernel: an evicted page is unreadable, so a read that touches it crashes. */
#include "storage/page_guard.h"

#include <errno.h>
#include <sys/mman.h>
#include <unistd.h>

#include "node/base/endian.h"
#include "node/base/walk.h"
#include "storage/disk.h"
#include "storage/tree.h"
#include "tests/support/test.h"

enum { PARTITIONS = 3, TABLES = 2, KEYS = 1500, KEY_BYTES = 300 /* long keys make a deep tree */ };
enum { VALUE_BYTES_MAX = 12000, PAGE = TREE_PAGE_BYTES, PAGES_MAX = 8192, ROUNDS_MAX = 12 };

static struct {
    char dir[64];
    struct state *state;
    struct state_reader *reader;
    struct page_guard *guard;
    struct random random;
    size_t pages;
    bool evicted[PAGES_MAX], refuses;
} fixture;

static uint8_t *page_at(uint64_t number)
{
    return (uint8_t *)(uintptr_t)page_guard_file(fixture.guard)->map + number * PAGE;
}

int mincore(void *start, size_t len, unsigned char *vec)
{
    size_t first = (size_t)((uint8_t *)start - page_at(0)) / PAGE;
    for (size_t i = 0; i < len / PAGE; i++) {
        vec[i] = !fixture.evicted[first + i];
    }
    errno = EPERM;
    return fixture.refuses ? -1 : 0;
}

static void set_evicted(struct page_run run, bool evicted)
{
    assert_int_equal(mprotect(page_at(run.first), run.count * PAGE, evicted ? PROT_NONE : PROT_READ), 0);
    memset(fixture.evicted + run.first, evicted, run.count);
}

/* All but the meta pages. */
static void evict_all(void)
{
    set_evicted((struct page_run){2, fixture.pages - 2}, true);
    page_guard_forget(fixture.guard);
    assert_int_equal(state_reader_renew(fixture.reader), OK);
}

static struct bytes key_of(uint8_t key[KEY_BYTES], uint64_t number)
{
    memset(key, 0, KEY_BYTES);
    put_be(key, 2, number);
    return bytes_of(key, KEY_BYTES - number % 7);
}

static int set_up(void **unused)
{
    (void)unused;
    uint8_t key[KEY_BYTES], value[VALUE_BYTES_MAX];
    struct random *random = &fixture.random;
    (void)snprintf(fixture.dir, sizeof fixture.dir, "/tmp/belfry-guard-XXXXXX");
    assert_non_null(mkdtemp(fixture.dir));
    struct state_options options = {
        .dir = fixture.dir, .partitions = PARTITIONS, .map_bytes = (uint64_t)PAGES_MAX * PAGE};
    assert_int_equal(state_open(&options, &fixture.state), OK);
    assert_int_equal(state_reader_new(fixture.state, &fixture.reader), OK);
    assert_int_equal(state_reader_renew(fixture.reader), OK);
    assert_null(page_guard_new(fixture.reader));
    random_init_seed(random, test_seed("page_guard"));
    assert_int_equal(state_begin(fixture.state), OK);
    for (int i = 0; i < 3 * KEYS; i++) {
        struct rows *rows = state_rows(fixture.state, (unsigned)below(random, PARTITIONS));
        size_t len = below(random, below(random, 8) == 0 ? sizeof value : 100);
        random_fill(random, value, len);
        uint8_t table = (uint8_t)(1 + below(random, TABLES));
        assert_int_equal(rows_put(rows, table, key_of(key, 1 + below(random, KEYS)), bytes_of(value, len)), OK);
    }
    assert_int_equal(state_commit(fixture.state), OK);
    assert_int_equal(state_reader_renew(fixture.reader), OK);
    fixture.guard = page_guard_new(fixture.reader);
    assert_non_null(fixture.guard);
    fixture.pages = state_file_bytes(fixture.state) / PAGE;
    return 0;
}

static int tear_down(void **unused)
{
    (void)unused;
    page_guard_free(fixture.guard);
    state_reader_free(fixture.reader);
    state_close(fixture.state);
    assert_int_equal(disk_remove_dir("/tmp", fixture.dir + strlen("/tmp/")), OK);
    return 0;
}

struct query {
    unsigned partition, way;
    uint8_t table;
    uint64_t number;
};

/* Appends the result to `out`. */
static void read_row(struct rows *rows, const struct query *query, struct buf *out)
{
    uint8_t raw[KEY_BYTES];
    struct bytes key = key_of(raw, query->number), found = BYTES_NONE, value = BYTES_NONE;
    enum err err = query->way == 0   ? rows_get(rows, query->table, key, &value)
                   : query->way == 1 ? rows_seek_ge(rows, query->table, key, &found, &value)
                                     : rows_seek_lt(rows, query->table, key, &found, &value);
    assert_true(err == OK || err == ERR_NOT_FOUND);
    buf_add_char(out, err == OK ? '+' : '-');
    buf_add_bytes(out, found);
    buf_add_bytes(out, value);
}

/* Reads and loads until nothing is missed. Returns the number of loads. */
static unsigned read_guarded(const struct query *query, struct buf *out)
{
    for (unsigned round = 0; round < ROUNDS_MAX; round++) {
        const struct page_run *runs = NULL;
        page_guard_begin(fixture.guard, round);
        struct rows *rows = page_guard_rows(fixture.guard, state_reader_rows(fixture.reader, query->partition));
        assert_int_equal(rows_often_miss(rows), round > 0);
        out->len = 0;
        read_row(rows, query, out);
        size_t len = page_guard_misses(fixture.guard, &runs);
        if (len == 0) {
            return round;
        }
        assert_true(bytes_is(buf_bytes(out), "-"));
        for (size_t i = 0; i < len; i++) {
            set_evicted(runs[i], false); /* as the load's reads do, before it checks their effect */
        }
        assert_int_equal(page_cache_load(page_guard_file(fixture.guard), runs, len), OK);
    }
    fail_msg("the read keeps missing");
    return 0;
}

static void test_reads_touch_only_loaded_pages(void **unused)
{
    (void)unused;
    struct random *random = &fixture.random;
    struct buf guarded = {0}, plain = {0};
    struct query query = {0};
    for (int i = 0; i < 6000; i++) {
        bool starts_cold = i % 6 == 0; /* the others are near it, and find some of their pages in memory */
        if (starts_cold) {
            evict_all();
            query.partition = (unsigned)below(random, PARTITIONS);
            query.table = (uint8_t)(1 + below(random, TABLES + 1));
            query.number = below(random, 10) == 0 ? below(random, 2) * KEYS : below(random, KEYS);
        }
        query.way = (unsigned)below(random, 3);
        unsigned loads = read_guarded(&query, &guarded);
        assert_true(!starts_cold || loads >= 3);
        assert_int_equal(read_guarded(&query, &guarded), 0);
        plain.len = 0;
        read_row(state_reader_rows(fixture.reader, query.partition), &query, &plain);
        assert_true(bytes_eq(buf_bytes(&guarded), buf_bytes(&plain)));
        query.number += below(random, 12);
    }
    buf_free(&guarded);
    buf_free(&plain);
}

static void test_reads_pass_after_the_end_and_without_mincore(void **unused)
{
    (void)unused;
    struct query query = {.partition = 1, .way = 1, .table = 1};
    struct buf out = {0};
    evict_all();
    assert_int_equal(mprotect(page_at(0), fixture.pages * PAGE, PROT_READ), 0);
    page_guard_begin(fixture.guard, 0);
    struct rows *rows = page_guard_rows(fixture.guard, state_reader_rows(fixture.reader, query.partition));
    read_row(rows, &query, &out);
    page_guard_end(fixture.guard);
    read_row(rows, &query, &out);
    assert_memory_equal(out.ptr, "-+", 2);

    assert_true(page_cache_is_visible(page_guard_file(fixture.guard)));
    fixture.refuses = true;
    assert_false(page_cache_is_visible(page_guard_file(fixture.guard)));
    assert_int_equal(read_guarded(&query, &out), 0);
    assert_int_equal(out.ptr[0], '+');
    fixture.refuses = false;
    buf_free(&out);
}

static unsigned attempts_of_scan(bool reads_ahead)
{
    evict_all();
    for (unsigned attempts = 0;; attempts++) {
        const struct page_run *runs = NULL;
        uint64_t count = 0;
        page_guard_begin(fixture.guard, reads_ahead ? attempts : 1);
        struct rows *rows = page_guard_rows(fixture.guard, state_reader_rows(fixture.reader, 1));
        assert_int_equal(walk_count(rows, 1, BYTES_NONE, &count), OK);
        size_t len = page_guard_misses(fixture.guard, &runs);
        if (len == 0) {
            return attempts;
        }
        for (size_t i = 0; i < len; i++) {
            set_evicted(runs[i], false);
        }
    }
}

/* The long keys of this test leave a page only about eight neighbours. */
static void test_a_scan_reads_ahead(void **unused)
{
    (void)unused;
    assert_in_range(attempts_of_scan(true), 1, attempts_of_scan(false) * 2 / 3);
}

static void test_a_load_beyond_the_file_fails(void **unused)
{
    (void)unused;
    struct page_run run = {fixture.pages - 1, 2};
    assert_int_equal(page_cache_load(page_guard_file(fixture.guard), &run, 1), ERR_IO);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_reads_touch_only_loaded_pages),
                                       cmocka_unit_test(test_reads_pass_after_the_end_and_without_mincore),
                                       cmocka_unit_test(test_a_scan_reads_ahead),
                                       cmocka_unit_test(test_a_load_beyond_the_file_fails)};
    return cmocka_run_group_tests(tests, set_up, tear_down);
}
