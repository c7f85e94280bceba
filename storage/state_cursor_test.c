/* Runs of neighbouring keys against the plain model. They take the short cuts: the step of a cursor, a put behind a
 * get, and spans of erased rows. */
#include <stdio.h>

#include "node/base/endian.h"
#include "storage/read_ahead.h"
#include "storage/state_overlays.h"
#include "tests/support/model_rows.h"
#include "tests/support/test.h"

enum { NUMBERS = 600, ROUNDS = 60, STEPS = 1000 };

struct walker {
    struct random random;
    unsigned number;
    uint8_t table, key[3];
};

/* Mostly the same number or the next. A third of the keys have another byte, and so stand between two numbers. */
static struct bytes next_key(struct walker *walker)
{
    struct random *random = &walker->random;
    if (below(random, 100) == 0) {
        walker->number = (unsigned)below(random, NUMBERS);
        walker->table = (uint8_t)(1 + below(random, 2));
    }
    walker->number = (walker->number + (unsigned)below(random, 2)) % NUMBERS;
    put_be(walker->key, 2, walker->number);
    walker->key[2] = (uint8_t)below(random, 2);
    return bytes_of(walker->key, below(random, 3) == 0 ? 3 : 2);
}

static void compare_read(struct walker *walker, struct rows *real, struct rows *model)
{
    struct bytes key = next_key(walker), keys[2] = {0}, values[2] = {0};
    struct rows *both[2] = {real, model};
    enum err errs[2];
    uint64_t way = below(&walker->random, 8);
    for (size_t i = 0; i < 2; i++) {
        errs[i] = way == 0   ? rows_get(both[i], walker->table, key, &values[i])
                  : way == 1 ? rows_seek_lt(both[i], walker->table, key, &keys[i], &values[i])
                             : rows_seek_ge(both[i], walker->table, key, &keys[i], &values[i]);
    }
    assert_int_equal(errs[0], errs[1]);
    assert_true(errs[0] != OK || (bytes_eq(keys[0], keys[1]) && bytes_eq(values[0], values[1])));
}

static void write_row(struct walker *walker, struct rows *real, struct rows *model, bool erases)
{
    uint8_t raw[300];
    struct bytes key = next_key(walker), value = bytes_of(raw, below(&walker->random, sizeof raw));
    if (erases) {
        assert_int_equal(rows_del(real, walker->table, key), rows_del(model, walker->table, key));
        return;
    }
    random_fill(&walker->random, raw, value.len);
    assert_int_equal(rows_put(real, walker->table, key, value), OK);
    assert_int_equal(rows_put(model, walker->table, key, value), OK);
}

/* Ten rounds fill the tables and ten empty them, so that pages split and merge under the cursor. A get takes another
 * way while the state is partly on disk, which can change at any time. */
static void run_round(struct walker *walker, struct state *state, struct state_reader *reader, struct rows *model,
                      unsigned round)
{
    for (unsigned step = 0; step < STEPS; step++) {
        if (below(&walker->random, 100) == 0) {
            read_ahead_set_resident(state, !read_ahead_is_resident(state));
        }
        if (below(&walker->random, 2) == 0) {
            compare_read(walker, state_rows(state, 1), model);
        } else {
            write_row(walker, state_rows(state, 1), model, below(&walker->random, 10) < (round / 10 % 2 == 0 ? 1 : 9));
        }
    }
    state_show(state);
    assert_int_equal(state_reader_renew(reader), OK);
    for (unsigned step = 0; step < STEPS; step++) {
        compare_read(walker, state_reader_rows(reader, 1), model);
    }
    state_reader_reset(reader);
}

static void test_neighbouring_keys_behave_as_the_model(void **unused)
{
    char dir[] = "/tmp/belfry-cursor-XXXXXX", command[64];
    struct walker walker = {.table = 1};
    struct model_rows model;
    struct state *state;
    struct state_reader *reader;
    (void)unused;
    random_init_seed(&walker.random, test_seed(__func__));
    model_rows_init(&model);
    assert_non_null(mkdtemp(dir));
    assert_int_equal(state_open(&(struct state_options){.dir = dir, .partitions = 2, .map_bytes = 1ULL << 30}, &state),
                     OK);
    assert_int_equal(state_reader_new(state, &reader), OK);
    for (unsigned round = 0; round < ROUNDS; round += 2) {
        assert_int_equal(state_begin_overlays(state), OK);
        run_round(&walker, state, reader, &model.rows, round);
        run_round(&walker, state, reader, &model.rows, round + 1);
        assert_int_equal(state_flush(state, &(uint16_t){1}, 1), OK);
    }
    state_reader_free(reader);
    state_close(state);
    model_rows_close(&model);
    (void)snprintf(command, sizeof command, "rm -r %s", dir);
    assert_int_equal(system(command), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_neighbouring_keys_behave_as_the_model)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
