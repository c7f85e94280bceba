/* The bookkeeping row: as short as the tables in use, and read by the versions before and after. */
#include "storage/partition_metadata.h"

#include "actors/kind.h"
#include "tests/support/test.h"

static struct state_partition metadata_of(unsigned tables)
{
    struct state_partition metadata = {
        .applied_index = 1ULL << 60, .applied_term = 7, .set_hash = UINT64_MAX, .terms.len = TERM_NOTES};
    metadata.terms.notes[TERM_NOTES - 1].id = 3;
    for (unsigned table = 1; table <= tables; table++) {
        metadata.counts[table] = (1ULL << 40) + table;
    }
    return metadata;
}

static void test_round_trip(void **unused)
{
    (void)unused;
    for (unsigned tables = 0; tables < STATE_TABLES; tables += 25) {
        struct state_partition metadata = metadata_of(tables), again;
        struct buf packed = {0};
        partition_metadata_pack(&packed, &metadata);
        assert_int_equal(packed.len, 1 + 8 * PARTITION_METADATA_NUMBERS + PARTITION_METADATA_TABLE_BYTES * tables);
        assert_int_equal(partition_metadata_unpack(buf_bytes(&packed), &again), OK);
        assert_memory_equal(&again, &metadata, sizeof metadata);
        buf_free(&packed);
    }
}

/* LMDB keeps a node in its leaf up to about half a page (2 KB): larger ones get pages of their own, written with each
 * commit. */
static void test_the_tables_fit_a_leaf(void **unused)
{
    (void)unused;
    enum { TABLES = 200 };
    struct state_partition metadata = metadata_of(TABLES);
    struct buf packed = {0};
    size_t tables = 0;
    for (struct table_cursor cursor = {0}; table_next(&cursor) != NULL;) {
        tables++;
    }
    assert_true(tables <= TABLES);
    partition_metadata_pack(&packed, &metadata);
    assert_true(packed.len <= PARTITION_METADATA_BYTES_MAX && PARTITION_METADATA_BYTES_MAX + 64 < 2038);
    buf_free(&packed);
}

/* A later version adds numbers; an earlier one had fewer. */
static void test_more_and_fewer_numbers(void **unused)
{
    struct state_partition metadata = metadata_of(3), again;
    struct buf packed = {0}, longer = {0}, shorter = {0};
    uint64_t added = 99;
    size_t numbers = 8 * (size_t)PARTITION_METADATA_NUMBERS;
    (void)unused;
    partition_metadata_pack(&packed, &metadata);
    buf_add_char(&longer, PARTITION_METADATA_NUMBERS + 1);
    buf_add(&longer, packed.ptr + 1, numbers);
    buf_add(&longer, &added, sizeof added);
    buf_add(&longer, packed.ptr + 1 + numbers, packed.len - 1 - numbers);
    assert_int_equal(partition_metadata_unpack(buf_bytes(&longer), &again), OK);
    assert_memory_equal(&again, &metadata, sizeof metadata);

    buf_add_char(&shorter, PARTITION_METADATA_NUMBERS - 1);
    buf_add(&shorter, packed.ptr + 1, numbers - 8);
    buf_add(&shorter, packed.ptr + 1 + numbers, packed.len - 1 - numbers);
    assert_int_equal(partition_metadata_unpack(buf_bytes(&shorter), &again), OK);
    ((uint64_t *)&metadata)[PARTITION_METADATA_NUMBERS - 1] = 0;
    assert_memory_equal(&again, &metadata, sizeof metadata);
    buf_free(&packed);
    buf_free(&longer);
    buf_free(&shorter);
}

static void test_damage(void **unused)
{
    struct state_partition metadata = metadata_of(2), again;
    struct buf packed = {0};
    (void)unused;
    partition_metadata_pack(&packed, &metadata);
    for (size_t len = 0; len < packed.len; len++) {
        bool tables_alone =
            (packed.len - len) % PARTITION_METADATA_TABLE_BYTES == 0 && len > 8 * (size_t)PARTITION_METADATA_NUMBERS;
        assert_int_equal(partition_metadata_unpack(bytes_of(packed.ptr, len), &again), tables_alone ? OK : ERR_CORRUPT);
    }
    uint8_t *table = packed.ptr + packed.len - PARTITION_METADATA_TABLE_BYTES;
    static const uint8_t wrong[] = {0, 1, STATE_TABLES, 255}; /* 1 stands before it */
    for (size_t i = 0; i < sizeof wrong; i++) {
        *table = wrong[i];
        assert_int_equal(partition_metadata_unpack(buf_bytes(&packed), &again), ERR_CORRUPT);
    }
    buf_free(&packed);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_round_trip), cmocka_unit_test(test_the_tables_fit_a_leaf),
                                       cmocka_unit_test(test_more_and_fewer_numbers), cmocka_unit_test(test_damage)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
