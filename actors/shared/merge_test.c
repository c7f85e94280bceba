/* Pages through random lists whose partitions are local, remote, or of an older release, and compares with the list. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#include "actors/shared/merge.h"

enum { PARTITIONS = 4, KEYS = 60, SEEDS = 500 };

/* A key is one byte, and its item is the same byte. */
static struct {
    unsigned partition[KEYS + 1];
    bool matches[KEYS + 1];
    struct rows rows[PARTITIONS + 1];
    unsigned limit, bytes_max, scan_max;
    uint8_t cursor;
    struct arena arena;
} world;

/* Returns the next cursor, or 0. */
static uint8_t list(struct query_context *ctx, struct reply *reply)
{
    struct part_merge merge = {.is_ascending = true};
    struct bytes stop = BYTES_NONE;
    uint8_t last = 0;
    assert_int_equal(merge_open_all(&merge, ctx, BYTES_NONE), OK);
    for (unsigned key = world.cursor + 1U, scanned = 0; key <= KEYS; key++) {
        if (!merge_reads(&merge, world.partition[key])) {
            continue;
        }
        if (reply->body.len == world.limit || reply->body.len == world.bytes_max || scanned++ == world.scan_max) {
            stop = bytes_of(&last, 1);
            break;
        }
        last = (uint8_t)key;
        if (world.matches[key]) {
            buf_add(&reply->body, &last, 1);
        }
        merge_note(&merge, bytes_of(&last, 1), reply);
    }
    assert_int_equal(merge_finish(&merge, world.limit, world.bytes_max, reply, &stop), OK);
    return stop.len > 0 ? stop.ptr[0] : 0;
}

static enum part_status compute(struct rows *rows, uint8_t probe, struct bytes args, struct bytes *out)
{
    struct part_result result = {0};
    struct query_part part = {.partition = (unsigned)(rows - world.rows), .result = &result};
    struct reply reply = {0};
    (void)probe;
    (void)args;
    (void)list(&(struct query_context){.arena = &world.arena, .partitions = PARTITIONS, .part = &part}, &reply);
    assert_int_equal(result.items, reply.body.len);
    *out = arena_copy(&world.arena, buf_bytes(&result.bytes));
    buf_free(&result.bytes);
    reply_close(&reply);
    return PART_READY;
}

static enum part_status decline(struct rows *rows, uint8_t probe, struct bytes args, struct bytes *out)
{
    (void)rows;
    (void)probe;
    (void)args;
    (void)out;
    return PART_BY_ROWS;
}

static struct rows *rows_of(struct query_context *ctx, unsigned partition)
{
    (void)ctx;
    return &world.rows[partition];
}

static uint8_t get_page(bool uses_parts, struct buf *out)
{
    struct query_context ctx = {
        .arena = &world.arena, .partitions = PARTITIONS, .rows = rows_of, .may_fetch_parts = uses_parts};
    struct reply reply = {0};
    uint8_t cursor = list(&ctx, &reply);
    buf_add_bytes(out, buf_bytes(&reply.body));
    reply_close(&reply);
    arena_close(&world.arena);
    return cursor;
}

static void make_world(unsigned seed, unsigned scan_max)
{
    static const struct rows_ops ops[] = {{0}, {.compute = decline}, {.compute = compute}, {.compute = compute}};
    unsigned used = 1 + (unsigned)rand_r(&seed) % PARTITIONS;
    int percent = rand_r(&seed) % 101;
    for (unsigned key = 1; key <= KEYS; key++) {
        world.partition[key] = 1 + (unsigned)rand_r(&seed) % used;
        world.matches[key] = rand_r(&seed) % 100 < percent;
    }
    for (unsigned partition = 1; partition <= PARTITIONS; partition++) {
        world.rows[partition].ops = &ops[(unsigned)rand_r(&seed) % ARRAY_LEN(ops)];
    }
    world.limit = 1 + (unsigned)rand_r(&seed) % 12;
    world.bytes_max = 1 + (unsigned)rand_r(&seed) % 20;
    world.scan_max = scan_max;
    world.cursor = 0;
}

static void test_pages_and_cursors_are_those_of_one_node(void **state)
{
    (void)state;
    for (unsigned seed = 0; seed < SEEDS; seed++) {
        struct buf whole = {0}, merged = {0};
        make_world(seed, KEYS);
        do {
            uint8_t cursor = get_page(false, &whole);
            if (get_page(true, &merged) != cursor || !bytes_eq(buf_bytes(&whole), buf_bytes(&merged))) {
                fail_msg("seed %u, cursor %u", seed, world.cursor);
            }
            world.cursor = cursor;
        } while (world.cursor != 0);
        buf_free(&whole);
        buf_free(&merged);
    }
}

static void test_parts_that_stop_early_lose_nothing(void **state)
{
    (void)state;
    for (unsigned seed = 0; seed < SEEDS; seed++) {
        struct buf expected = {0}, merged = {0};
        make_world(seed, 1 + seed % 7);
        for (unsigned key = 1; key <= KEYS; key++) {
            if (world.matches[key]) {
                buf_add_char(&expected, (char)key);
            }
        }
        for (uint8_t cursor; (cursor = get_page(true, &merged)) != 0; world.cursor = cursor) {
            assert_true(cursor > world.cursor);
        }
        if (!bytes_eq(buf_bytes(&expected), buf_bytes(&merged))) {
            fail_msg("seed %u", seed);
        }
        buf_free(&expected);
        buf_free(&merged);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_pages_and_cursors_are_those_of_one_node),
                                       cmocka_unit_test(test_parts_that_stop_early_lose_nothing)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
