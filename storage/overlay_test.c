/* What readers see of the overlays: against the plain model, around flushes, and beside the writer's thread. */
#include "storage/overlay.h"

#include <pthread.h>
#include <stdatomic.h>

#include "node/base/clock.h"
#include "node/base/endian.h"
#include "storage/state_overlays.h"
#include "tests/support/model_rows.h"
#include "tests/support/test.h"

enum { PARTITIONS = 2, TABLES = 40, KEYS = 12, MAP_BYTES = 64 << 20 };

struct world {
    char dir[64];
    struct state *state;
    struct state_reader *reader;
    atomic_bool over;
    uint64_t seed;
};

static int open_world(void **out)
{
    struct world *world = *out = mem_alloc(sizeof *world);
    *world = (struct world){.dir = "/tmp/belfry-overlay-XXXXXX"};
    assert_non_null(mkdtemp(world->dir));
    struct state_options options = {.dir = world->dir, .partitions = PARTITIONS, .map_bytes = MAP_BYTES};
    assert_int_equal(state_open(&options, &world->state), OK);
    assert_int_equal(state_reader_new(world->state, &world->reader), OK);
    return 0;
}

static int close_world(void **given)
{
    struct world *world = *given;
    char command[128];
    state_reader_free(world->reader);
    state_close(world->state);
    (void)snprintf(command, sizeof command, "rm -r %s", world->dir);
    free(world);
    return system(command);
}

/* Keys of no, one and two bytes, so that some begin with others. */
static struct bytes key_number(unsigned n, uint8_t out[2])
{
    out[0] = (uint8_t)(n / 2 * 51);
    out[1] = 0;
    return bytes_of(out, n == 0 ? 0 : 1 + n % 2);
}

static void assert_same(struct rows *real, struct rows *model)
{
    uint8_t raw[2];
    for (unsigned n = 0; n < TABLES * KEYS; n++) {
        assert_true(model_rows_agree(real, model, (uint8_t)(1 + n / KEYS), key_number(n % KEYS, raw)));
    }
}

/* The same seed makes the same changes. */
static void change(struct rows *rows, uint64_t seed)
{
    struct random random;
    uint8_t raw[2], value[8];
    random_init_seed(&random, seed);
    for (int i = 0; i < 150; i++) {
        uint8_t table = (uint8_t)(1 + below(&random, TABLES));
        struct bytes key = key_number((unsigned)below(&random, KEYS), raw);
        random_fill(&random, value, sizeof value);
        enum err err = below(&random, 2) == 0
                           ? rows_del(rows, table, key)
                           : rows_put(rows, table, key, bytes_of(value, below(&random, sizeof value)));
        assert_true(err == OK || err == ERR_NOT_FOUND);
    }
}

static void assert_shows(struct state_reader *reader, struct model_rows *models, uint64_t applied)
{
    struct state_partition metadata;
    for (unsigned p = 0; p < PARTITIONS; p++) {
        assert_same(state_reader_rows(reader, p), &models[p].rows);
        assert_int_equal(state_reader_partition(reader, p, &metadata), OK);
        assert_int_equal(metadata.applied_index, applied);
    }
}

static void flush(struct state *state, uint16_t partition)
{
    assert_int_equal(state_flush(state, &partition, 1), OK);
    assert_int_equal(state_begin_overlays(state), OK);
}

static void test_a_snapshot_shows_what_was_shown_when_it_began(void **given)
{
    struct world *world = *given;
    struct model_rows models[PARTITIONS];
    uint64_t seed = test_seed(__func__);
    for (unsigned p = 0; p < PARTITIONS; p++) {
        model_rows_init(&models[p]);
    }
    assert_int_equal(state_begin_overlays(world->state), OK);
    for (uint64_t step = 1; step <= 60; step++) {
        for (unsigned p = 0; p < PARTITIONS; p++) {
            change(state_rows(world->state, p), seed + step * PARTITIONS + p);
            state_partition_edit(world->state, p)->applied_index = step;
        }
        assert_int_equal(state_reader_renew(world->reader), OK);
        state_show(world->state);
        if (step % 3 == 0) {
            flush(world->state, step % PARTITIONS);
        }
        assert_shows(world->reader, models, step - 1);
        for (unsigned p = 0; p < PARTITIONS; p++) {
            change(&models[p].rows, seed + step * PARTITIONS + p);
            assert_same(state_rows(world->state, p), &models[p].rows);
        }
        assert_int_equal(state_reader_renew(world->reader), OK);
        assert_shows(world->reader, models, step);
    }
    for (unsigned p = 0; p < PARTITIONS; p++) {
        model_rows_close(&models[p]);
    }
}

static void put_number(struct state *state, uint32_t key, uint64_t value)
{
    uint8_t raw[4];
    put_be(raw, sizeof raw, key);
    assert_int_equal(rows_put(state_rows(state, 1), 1, bytes_of(raw, sizeof raw), bytes_of(&value, sizeof value)), OK);
}

static void erase_number(struct state *state, uint32_t key)
{
    uint8_t raw[4];
    put_be(raw, sizeof raw, key);
    assert_int_equal(rows_del(state_rows(state, 1), 1, bytes_of(raw, sizeof raw)), OK);
}

/* The value of the first row, or of the last one. */
static uint64_t number_at_end(struct state_reader *reader, bool last)
{
    struct rows *rows = state_reader_rows(reader, 1);
    struct bytes key, value;
    uint64_t number;
    CHECK((last ? rows_seek_lt(rows, 1, BYTES_LIT("\xff"), &key, &value)
                : rows_seek_ge(rows, 1, BYTES_NONE, &key, &value)) == OK);
    memcpy(&number, value.ptr, sizeof number);
    return number;
}

static uint64_t first_now(struct world *world)
{
    assert_int_equal(state_reader_renew(world->reader), OK);
    return number_at_end(world->reader, false);
}

static void test_a_failed_flush_changes_nothing_and_can_be_repeated(void **given)
{
    struct world *world = *given;
    void *huge = mem_zalloc(MAP_BYTES);
    assert_int_equal(state_begin_overlays(world->state), OK);
    put_number(world->state, 0, 7);
    assert_int_equal(rows_put(state_rows(world->state, 1), 2, BYTES_NONE, bytes_of(huge, MAP_BYTES)), OK);
    free(huge);
    state_show(world->state);
    assert_int_equal(state_flush(world->state, &(uint16_t){1}, 1), ERR_DISK_FULL);
    assert_int_equal(first_now(world), 7);
    assert_int_equal(state_partition(world->state, 1)->counts[1], 0);

    assert_int_equal(state_begin_overlays(world->state), OK);
    assert_int_equal(rows_del(state_rows(world->state, 1), 2, BYTES_NONE), OK);
    state_show(world->state);
    flush(world->state, 1);
    assert_int_equal(state_partition(world->state, 1)->counts[1], 1);
    assert_true(state_overlay_bytes(world->state) > MAP_BYTES); /* the snapshot holds it */
    assert_int_equal(first_now(world), 7);
    assert_int_equal(state_overlay_bytes(world->state), 0);
}

/* Runs of puts and erasures in a table that needs four levels. Any thread can compute the rows of any step. */
enum { NUMBERS = 1 << 14, RUN_STEPS = 1500, PROBES = 40 };

static void change_run(uint64_t seed, uint64_t step, bool *has, struct state *state)
{
    struct random random;
    random_init_seed(&random, seed + step);
    bool puts = below(&random, 10) < (step / 150 % 2 == 0 ? 7 : 1);
    uint32_t n = (uint32_t)below(&random, NUMBERS), stride = below(&random, 3) == 0 ? 7919 : 1;
    for (uint64_t left = below(&random, puts ? 200 : 600); left > 0; left--, n = (n + stride) % NUMBERS) {
        if (state != NULL && puts) {
            put_number(state, n, n);
        } else if (state != NULL && has[n]) {
            erase_number(state, n);
        }
        has[n] = puts;
    }
}

static void probe(struct rows *rows, const bool *has, struct random *random)
{
    for (int i = 0; i < PROBES; i++) {
        uint8_t raw[4];
        int n = (int)below(random, NUMBERS) & (i % 2 == 0 ? ~0 : ~1023), after = n, before = n - 1;
        struct bytes from = bytes_of(raw, sizeof raw), key, value;
        put_be(raw, sizeof raw, (uint64_t)n);
        while (after < NUMBERS && !has[after]) {
            after++;
        }
        while (before >= 0 && !has[before]) {
            before--;
        }
        CHECK((rows_get(rows, 1, from, &value) == OK) == has[n]);
        CHECK(after == (rows_seek_ge(rows, 1, from, &key, &value) == OK ? (int)get_be(key.ptr, 4) : NUMBERS));
        CHECK(before == (rows_seek_lt(rows, 1, from, &key, &value) == OK ? (int)get_be(key.ptr, 4) : -1));
    }
}

static void *probe_snapshots(void *given)
{
    struct world *world = given;
    struct state_partition metadata, other;
    struct random random;
    bool has[NUMBERS] = {0};
    random_init_seed(&random, world->seed);
    for (uint64_t step = 0; step < RUN_STEPS;) {
        CHECK(state_reader_renew(world->reader) == OK && state_reader_partition(world->reader, 1, &metadata) == OK);
        CHECK(state_reader_partition(world->reader, 0, &other) == OK && other.applied_index == metadata.applied_index);
        while (step < metadata.applied_index) {
            change_run(world->seed, ++step, has, NULL);
        }
        probe(state_reader_rows(world->reader, 1), has, &random);
    }
    return NULL;
}

static void test_seeks_pass_over_erased_runs_while_nodes_split(void **given)
{
    struct world *world = *given;
    struct random random;
    bool has[NUMBERS] = {0};
    pthread_t thread;
    world->seed = test_seed(__func__);
    random_init_seed(&random, world->seed);
    assert_int_equal(state_begin_overlays(world->state), OK);
    assert_int_equal(pthread_create(&thread, NULL, probe_snapshots, world), 0);
    for (uint64_t step = 1; step <= RUN_STEPS; step++) {
        change_run(world->seed, step, has, world->state);
        probe(state_rows(world->state, 1), has, &random);
        state_partition_edit(world->state, 0)->applied_index = step;
        state_partition_edit(world->state, 1)->applied_index = step;
        state_show(world->state);
        if (below(&random, 10) == 0) {
            flush(world->state, below(&random, 15) == 0);
        }
    }
    assert_int_equal(pthread_join(thread, NULL), 0);
}

/* Of a walk over so many rows, from the first one on. */
static int64_t walk_ns(struct state_reader *reader, uint32_t rows)
{
    int64_t least = INT64_MAX;
    for (int round = 0; round < 5; round++) {
        int64_t began = clock_boot_ns(clock_system());
        for (uint32_t n = 0; n < rows; n++) {
            uint8_t raw[4];
            struct bytes key, value;
            put_be(raw, sizeof raw, n);
            CHECK(rows_seek_ge(state_reader_rows(reader, 1), 1, bytes_of(raw, sizeof raw), &key, &value) == OK);
        }
        int64_t took = clock_boot_ns(clock_system()) - began;
        least = took < least ? took : least;
    }
    return least;
}

/* As an install has it. If each seek passed over the later rows, the walk would take hundreds of times as long. */
static void test_rows_that_come_later_do_not_slow_an_old_snapshot(void **given)
{
    enum { OLD = 300, LATER = 20000 };
    struct world *world = *given;
    assert_int_equal(state_begin(world->state), OK);
    for (uint32_t n = 0; n < OLD; n++) {
        put_number(world->state, n, n);
    }
    assert_int_equal(state_commit(world->state), OK);
    assert_int_equal(state_begin_overlays(world->state), OK);
    put_number(world->state, 0, 0);
    state_show(world->state);
    assert_int_equal(state_reader_renew(world->reader), OK);
    int64_t alone_ns = walk_ns(world->reader, OLD);
    for (uint32_t n = OLD; n < OLD + LATER; n++) {
        put_number(world->state, n, n);
    }
    state_show(world->state);
    assert_true(walk_ns(world->reader, OLD) < 30 * alone_ns);
}

/* The writer moves a window of rows on: each step erases its first row, and adds one behind its last. */
enum { WINDOW = 20, STEPS = 5000 };

static void *read_windows(void *given)
{
    struct world *world = given;
    struct state_partition metadata;
    for (uint64_t before = 0; before < STEPS && !atomic_load(&world->over); before = metadata.applied_index) {
        CHECK(state_reader_renew(world->reader) == OK && state_reader_partition(world->reader, 1, &metadata) == OK);
        CHECK(metadata.applied_index >= before);
        CHECK(number_at_end(world->reader, false) == metadata.applied_index);
        CHECK(number_at_end(world->reader, true) == metadata.applied_index + WINDOW - 1);
    }
    return NULL;
}

static void test_a_reader_beside_the_writer_sees_whole_steps_and_never_less(void **given)
{
    struct world *world = *given;
    pthread_t thread;
    assert_int_equal(state_begin_overlays(world->state), OK);
    for (uint32_t n = 0; n < WINDOW; n++) {
        put_number(world->state, n, n);
    }
    state_show(world->state);
    assert_int_equal(pthread_create(&thread, NULL, read_windows, world), 0);
    for (uint32_t step = 1; step <= STEPS; step++) {
        erase_number(world->state, step - 1);
        put_number(world->state, step + WINDOW - 1, step + WINDOW - 1);
        state_partition_edit(world->state, 1)->applied_index = step;
        state_show(world->state);
        if (step % 413 < 3) {
            flush(world->state, 1);
        }
    }
    atomic_store(&world->over, true);
    assert_int_equal(pthread_join(thread, NULL), 0);
}

#define IN_A_WORLD(test) cmocka_unit_test_setup_teardown(test, open_world, close_world)

int main(void)
{
    const struct CMUnitTest tests[] = {
        IN_A_WORLD(test_a_snapshot_shows_what_was_shown_when_it_began),
        IN_A_WORLD(test_a_failed_flush_changes_nothing_and_can_be_repeated),
        IN_A_WORLD(test_seeks_pass_over_erased_runs_while_nodes_split),
        IN_A_WORLD(test_rows_that_come_later_do_not_slow_an_old_snapshot),
        IN_A_WORLD(test_a_reader_beside_the_writer_sees_whole_steps_and_never_less),
    };
    if (getenv("COMPARE") == NULL) { /* it compares speeds: bench/run checks runs it on an idle machine */
        cmocka_set_skip_filter("test_rows_that_come_later_do_not_slow_an_old_snapshot");
    }
    return cmocka_run_group_tests(tests, NULL, NULL);
}
