/* Flips one bit of a key, in a leaf or a branch, under open readers and a writer with warm caches. Each lookup and seek
 * must then give the model's result, or ERR_CORRUPT. */
#include <fcntl.h>
#include <unistd.h>

#include "node/base/endian.h"
#include "storage/disk.h"
#include "storage/lmdb_page.h"
#include "storage/read_ahead.h"
#include "storage/state_inner.h"
#include "storage/state_overlays.h"
#include "tests/support/model_rows.h"
#include "tests/support/test.h"

enum { PARTITION = 1, TABLES = 3, NUMBERS = 400, KEY_BYTES = 60, LARGE_BYTES = 2500, KEYS_MAX = 2000 };
enum { TABLE_SMALL = 1, TABLE_LARGE, TABLE_MIXED };
enum way { WAY_GET, WAY_FROM, WAY_BEFORE, WAYS };

struct stored_key {
    off_t at;
    struct bytes key; /* in the map */
};

static struct {
    char dir[64];
    struct state *state;
    struct state_reader *reader;
    struct model_rows model;
    struct random random;
    int fd;
    struct stored_key keys[2][KEYS_MAX]; /* of leaves, and of branches */
    size_t keys_len[2];
    unsigned reports, errors;
} fixture;

static void on_damaged(void *ctx, unsigned partition)
{
    (void)ctx, (void)partition;
    fixture.reports++;
}

/* Neighbours differ in few bits, so a flip often gives another row's key. */
static struct bytes key_of(uint8_t key[KEY_BYTES + 1], unsigned number)
{
    memset(key, 0, KEY_BYTES + 1);
    put_be(key, 2, number / 16);
    put_be(key + KEY_BYTES - 2, 2, number % 16);
    return bytes_of(key, KEY_BYTES);
}

static void write_row(uint8_t table, unsigned number, bool erases)
{
    uint8_t raw[KEY_BYTES + 1], value[LARGE_BYTES];
    struct bytes key = key_of(raw, number);
    struct rows *rows = state_rows(fixture.state, PARTITION);
    bool is_large = table == TABLE_LARGE || (table == TABLE_MIXED && below(&fixture.random, 2) == 0);
    size_t len = is_large ? sizeof value : below(&fixture.random, 200);
    random_fill(&fixture.random, value, len);
    if (erases) {
        assert_int_equal(rows_del(rows, table, key), rows_del(&fixture.model.rows, table, key));
    } else {
        assert_int_equal(rows_put(rows, table, key, bytes_of(value, len)), OK);
        assert_int_equal(rows_put(&fixture.model.rows, table, key, bytes_of(value, len)), OK);
    }
}

static void list_keys(uint64_t number) /* NOLINT(misc-no-recursion): as deep as the tree */
{
    const uint8_t *map = fixture.state->map, *page = map + number * PAGE;
    for (unsigned i = 0; i < key_count(page); i++) {
        struct bytes key = key_at(page, i);
        if (key.len > 0) {
            size_t *len = &fixture.keys_len[is_branch(page)];
            assert_true(*len < KEYS_MAX);
            fixture.keys[is_branch(page)][(*len)++] = (struct stored_key){key.ptr - map, key};
        }
        if (is_branch(page)) {
            list_keys(child_at(page, i));
        }
    }
}

static int set_up(void **unused)
{
    (void)unused;
    char path[PATH_MAX];
    memset(&fixture, 0, sizeof fixture);
    (void)snprintf(fixture.dir, sizeof fixture.dir, "/tmp/belfry-search-XXXXXX");
    assert_non_null(mkdtemp(fixture.dir));
    struct state_options options = {.dir = fixture.dir, .partitions = 2, .map_bytes = 1 << 26, .damaged = on_damaged};
    assert_int_equal(state_open(&options, &fixture.state), OK);
    random_init_seed(&fixture.random, test_seed("state_search"));
    model_rows_init(&fixture.model);
    assert_int_equal(state_begin(fixture.state), OK);
    for (unsigned i = 0; i < TABLES * NUMBERS; i++) {
        write_row((uint8_t)(1 + i % TABLES), (unsigned)below(&fixture.random, NUMBERS), false);
    }
    assert_int_equal(state_commit(fixture.state), OK);
    assert_int_equal(state_begin_overlays(fixture.state), OK);
    assert_int_equal(state_reader_new(fixture.state, &fixture.reader), OK);
    list_keys(fixture.state->writer.tree.root);
    disk_path(fixture.dir, "data.mdb", path);
    fixture.fd = open(path, O_RDWR | O_CLOEXEC);
    assert_true(fixture.fd >= 0);
    return 0;
}

static int tear_down(void **unused)
{
    (void)unused;
    assert_int_equal(close(fixture.fd), 0);
    state_reader_free(fixture.reader);
    state_close(fixture.state);
    model_rows_close(&fixture.model);
    assert_int_equal(disk_remove_dir("/tmp", fixture.dir + strlen("/tmp/")), OK);
    return 0;
}

static void flip(off_t at, unsigned bit)
{
    uint8_t byte;
    assert_int_equal(pread(fixture.fd, &byte, 1, at), 1);
    byte ^= (uint8_t)(1U << bit);
    assert_int_equal(pwrite(fixture.fd, &byte, 1, at), 1);
}

static void compare_read(struct rows *real, uint8_t table, struct bytes key, enum way way)
{
    struct bytes keys[2] = {0}, values[2] = {0};
    struct rows *both[2] = {real, &fixture.model.rows};
    enum err errs[2];
    for (size_t i = 0; i < 2; i++) {
        errs[i] = way == WAY_GET    ? rows_get(both[i], table, key, &values[i])
                  : way == WAY_FROM ? rows_seek_ge(both[i], table, key, &keys[i], &values[i])
                                    : rows_seek_lt(both[i], table, key, &keys[i], &values[i]);
    }
    if (errs[0] == ERR_CORRUPT) {
        fixture.errors++;
        return;
    }
    assert_int_equal(errs[0], errs[1]);
    assert_true(errs[0] != OK || (bytes_eq(keys[0], keys[1]) && bytes_eq(values[0], values[1])));
}

/* In short runs of ascending keys, which take steps and known gaps. Half of them are near `centre`. */
static void compare_reads(uint8_t table, unsigned centre, unsigned runs)
{
    struct random *random = &fixture.random;
    uint8_t raw[KEY_BYTES + 1];
    for (unsigned run = 0; run < runs; run++) {
        struct rows *rows =
            below(random, 2) == 0 ? state_rows(fixture.state, PARTITION) : state_reader_rows(fixture.reader, PARTITION);
        unsigned number = (centre + NUMBERS - 4 + (unsigned)below(random, run % 2 == 0 ? 6 : NUMBERS)) % NUMBERS;
        uint8_t read_table = below(random, 8) > 0 ? table : (uint8_t)(1 + below(random, TABLES + 1));
        for (int i = 0; i < 4; i++, number += (unsigned)below(random, 2)) {
            struct bytes key = key_of(raw, number);
            static const size_t lens[] = {KEY_BYTES, KEY_BYTES, KEY_BYTES, KEY_BYTES + 1, KEY_BYTES + 1, 2, 0};
            key.len = lens[below(random, ARRAY_LEN(lens))];
            compare_read(rows, read_table, key, (enum way)below(random, WAYS));
        }
    }
}

static void flip_keys_under_reads(void)
{
    struct random *random = &fixture.random;
    const int rounds = test_runs(1500);
    int noticed[2] = {0};
    assert_int_equal(state_reader_renew(fixture.reader), OK);
    for (int round = 0; round < rounds; round++) {
        const bool in_branch = round % 3 == 0;
        const struct stored_key *victim = &fixture.keys[in_branch][below(random, fixture.keys_len[in_branch])];
        const size_t len = victim->key.len;
        const size_t places[] = {below(random, len), below(random, ROW_PREFIX_BYTES + 2), len - 1, len - 1};
        const off_t at = victim->at + (off_t)places[below(random, ARRAY_LEN(places))];
        const unsigned bit = (unsigned)below(random, below(random, 2) == 0 ? 3 : 8);
        const uint8_t table = victim->key.ptr[ROW_PREFIX_BYTES - 1];
        const unsigned number = (unsigned)get_be(victim->key.ptr + ROW_PREFIX_BYTES, 2) * 16 + victim->key.ptr[len - 1];
        if (table == ROW_TABLE_METADATA) {
            continue;
        }
        read_ahead_set_resident(fixture.state, below(random, 2) == 0);
        fixture.errors = fixture.reports = 0;
        compare_reads(table, number, 5);
        assert_int_equal(fixture.errors, 0);
        flip(at, bit);
        compare_reads(table, number, 40);
        flip(at, bit);
        assert_int_equal(fixture.reports, fixture.errors);
        noticed[in_branch] += fixture.errors > 0;
        fixture.state->bases++; /* a node does not go on after an error: drops the writer's gaps */
    }
    print_message("noticed %d flips in leaves, and %d in branches\n", noticed[false], noticed[true]);
    assert_true(noticed[false] > rounds / 3 && noticed[true] > rounds / 30);
}

static void test_a_flipped_key_never_gives_a_wrong_result(void **unused)
{
    (void)unused;
    flip_keys_under_reads();
}

static void test_a_flipped_key_never_gives_a_wrong_result_below_an_overlay(void **unused)
{
    (void)unused;
    for (int run = 0; run < 150; run++) {
        const uint8_t table = (uint8_t)(1 + below(&fixture.random, TABLES));
        const bool erases = run >= 100;
        unsigned number = (unsigned)below(&fixture.random, NUMBERS);
        for (uint64_t left = 1 + below(&fixture.random, erases ? 16 : 4); left > 0; left--) {
            write_row(table, number++, erases);
        }
    }
    state_show(fixture.state);
    flip_keys_under_reads();
}

static void test_a_flush_does_not_store_a_hidden_row_twice(void **unused)
{
    (void)unused;
    const struct stored_key *victim = &fixture.keys[false][1];
    struct bytes key = bytes_of(victim->key.ptr + ROW_PREFIX_BYTES, KEY_BYTES);
    assert_int_equal(rows_put(state_rows(fixture.state, PARTITION), TABLE_SMALL, key, BYTES_LIT("newer")), OK);
    state_show(fixture.state);
    flip(victim->at + KEY_BYTES / 2, 0);
    assert_int_equal(state_flush(fixture.state, &(uint16_t){PARTITION}, 1), ERR_CORRUPT);
    assert_int_equal(fixture.reports, 1);
}

/* Without that row, a reader would look in the other slot, which is empty. */
static void test_the_row_of_the_slots_cannot_hide(void **unused)
{
    (void)unused;
    state_end_overlays(fixture.state);
    assert_int_equal(state_begin(fixture.state), OK);
    assert_int_equal(state_stage_switch(fixture.state, 0, &(struct state_partition){.applied_index = 1}), OK);
    assert_int_equal(state_commit(fixture.state), OK);
    assert_int_equal(state_begin_overlays(fixture.state), OK);
    fixture.keys_len[false] = fixture.keys_len[true] = 0;
    list_keys(fixture.state->writer.tree.root);
    const struct stored_key *slots = &fixture.keys[false][fixture.keys_len[false] - 1];
    assert_int_equal(row_prefix(slots->key), ROW_SLOTS);
    for (unsigned bit = 0; bit < slots->key.len * 8; bit++) {
        flip(slots->at + bit / 8, bit % 8);
        assert_int_equal(state_reader_renew(fixture.reader), ERR_CORRUPT);
        flip(slots->at + bit / 8, bit % 8);
    }
    assert_int_equal(state_reader_renew(fixture.reader), OK);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
    const struct CMUnitTest tests[] = {TEST(test_a_flipped_key_never_gives_a_wrong_result),
                                       TEST(test_a_flipped_key_never_gives_a_wrong_result_below_an_overlay),
                                       TEST(test_a_flush_does_not_store_a_hidden_row_twice),
                                       TEST(test_the_row_of_the_slots_cannot_hide)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
