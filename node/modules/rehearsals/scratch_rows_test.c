/* Compares scratch rows with a model that gets the same writes. */
#include "node/modules/rehearsals/scratch_rows.h"

#include "tests/support/model_rows.h"
#include "tests/support/test.h"

enum { RUNS = 100, STORED_ROWS = 30, WRITES = 80, KEY_BYTES = 3 };

struct random_key {
    uint8_t table, len, bytes[KEY_BYTES];
};

static struct bytes draw_key(struct random *random, struct random_key *key)
{
    key->table = (uint8_t)(1 + below(random, 2));
    key->len = (uint8_t)below(random, KEY_BYTES + 1);
    for (size_t i = 0; i < KEY_BYTES; i++) {
        key->bytes[i] = (uint8_t)below(random, 3);
    }
    return bytes_of(key->bytes, key->len);
}

static void write_both(struct random *random, struct rows *rows, struct rows *model)
{
    struct random_key drawn;
    struct bytes key = draw_key(random, &drawn);
    struct bytes value = bytes_of("value", below(random, 6));
    if (below(random, 2) == 0) {
        assert_int_equal(rows_del(rows, drawn.table, key), rows_del(model, drawn.table, key));
    } else {
        assert_int_equal(rows_put(rows, drawn.table, key, value), rows_put(model, drawn.table, key, value));
    }
    key = draw_key(random, &drawn);
    assert_true(model_rows_agree(rows, model, drawn.table, key));
}

static void test_reads_see_the_writes_and_the_snapshot_gets_none(void **unused)
{
    (void)unused;
    struct random random;
    random_init_seed(&random, test_seed(__func__));
    for (int run = 0; run < RUNS; run++) {
        struct model_rows snapshot;
        struct model_rows model;
        struct scratch_rows scratch;
        model_rows_init_strict(&snapshot);
        model_rows_init(&model);
        for (int i = 0; i < STORED_ROWS; i++) {
            write_both(&random, &snapshot.rows, &model.rows);
        }
        struct rows_ops read_only = *snapshot.rows.ops;
        read_only.put = NULL;
        read_only.del = NULL;
        snapshot.rows.ops = &read_only;
        scratch_rows_init(&scratch, &snapshot.rows);
        for (int i = 0; i < WRITES; i++) {
            write_both(&random, &scratch.rows, &model.rows);
        }
        scratch_rows_close(&scratch);
        model_rows_close(&snapshot);
        model_rows_close(&model);
    }
}

static size_t count_puts(size_t value_bytes)
{
    static const uint8_t value[SCRATCH_BYTES_MAX / 4];
    struct model_rows snapshot;
    struct scratch_rows scratch;
    size_t puts = 0;
    model_rows_init(&snapshot);
    scratch_rows_init(&scratch, &snapshot.rows);
    while (rows_put(&scratch.rows, 1, BYTES_LIT("key"), bytes_of(value, value_bytes)) == OK) {
        assert_true(++puts <= SCRATCH_ACCESSES_MAX);
    }
    scratch_rows_close(&scratch);
    model_rows_close(&snapshot);
    return puts;
}

static void test_accesses_and_memory_are_bounded(void **unused)
{
    (void)unused;
    assert_int_equal(count_puts(0), SCRATCH_ACCESSES_MAX);
    assert_int_equal(count_puts(SCRATCH_BYTES_MAX / 4), 4);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_reads_see_the_writes_and_the_snapshot_gets_none),
                                       cmocka_unit_test(test_accesses_and_memory_are_bounded)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
