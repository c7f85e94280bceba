/* Activities between two partitions: large commands, a node that applies them out of order, and lost cursors. */
#include "actors/events/activity.h"

#include "actors/events/limits.h"
#include "actors/events/relay.h"
#include "actors/messages/activity_stream.h"
#include "node/base/event_list.h"
#include "node/base/walk.h"
#include "tests/support/world.h"

/* The world is partition 1, which has the account. Partition 2 sends. */
struct pair {
    struct world world;
    struct model_rows source, lagging; /* partition 2 as it is, and at a node that has applied nothing */
    struct rows *seen;                 /* one of the two */
    struct query_context ctx;
    struct stream_memory stream;
    struct arena arena;
    struct id account;
};

static struct rows *rows_of(struct query_context *ctx, unsigned partition)
{
    struct pair *pair = container_of(ctx, struct pair, ctx);
    return partition == 1 ? &pair->world.replicas[0].rows.rows : pair->seen;
}

static int pair_new(void **state)
{
    struct pair *pair = *state = mem_zalloc(sizeof *pair);
    world_open(&pair->world, 1);
    model_rows_init_strict(&pair->source);
    model_rows_init(&pair->lagging);
    pair->seen = &pair->source.rows;
    pair->account = id_make(1000, 1, 1);
    pair->ctx = (struct query_context){.arena = &pair->arena,
                                       .caller.account = pair->account,
                                       .partitions = 2,
                                       .rows = rows_of,
                                       .stream = &pair->stream};
    world_account(&pair->world, pair->account, "ada");
    return 0;
}

static int pair_free(void **state)
{
    struct pair *pair = *state;
    world_close(&pair->world);
    model_rows_close(&pair->source);
    model_rows_close(&pair->lagging);
    arena_close(&pair->arena);
    free(pair);
    return 0;
}

/* One command of partition 2 tells the account so many times that it has left a community. */
static void send(struct pair *pair, int count)
{
    int64_t now = ++pair->world.now;
    struct command_context ctx = {.rows = &pair->source.rows,
                                  .arena = &pair->arena,
                                  .partition = 2,
                                  .partitions = 2,
                                  .now_ms = now,
                                  .order_ms = now,
                                  .known = 2};
    for (int i = 0; i < count; i++) {
        struct id at = context_new_id(&ctx);
        struct activity left = {.type = ACTIVITY_LEFT, .at = at, .account = pair->account, .space = at};
        assert_int_equal(activity_send(&ctx, &left), OK);
    }
    buf_free(&ctx.touched);
}

/* Returns the number of parcels. */
static unsigned deliver(struct pair *pair)
{
    struct walk walk = walk_of(&pair->source.rows, TABLE_OUTBOX, BYTES_NONE);
    struct bytes key, value;
    unsigned parcels = 0;
    for (; walk_next(&walk, &key, &value) == OK; parcels++) {
        for (int i = 0; i < 2; i++) {
            assert_int_equal(rows_put(&pair->world.replicas[i].rows.rows, TABLE_OUTBOX, key, value), OK);
        }
    }
    assert_int_equal(walk_erase(&pair->source.rows, TABLE_OUTBOX, BYTES_NONE), OK);
    assert_int_equal(world_deliver(&pair->world, parcels), parcels);
    return parcels;
}

/* Reads to the end. All events must have this name, and come in the order in which they were sent. */
static int count_events(struct pair *pair, struct activity_reader *reader, const char *name)
{
    struct buf out = {0};
    struct listed_event event, previous = {0};
    int count = 0;
    pair->ctx.now_ms = pair->world.now;
    do {
        pair->stream.more = false;
        assert_int_equal(activity_stream_write(&pair->ctx, reader, SIZE_MAX, &out), OK);
    } while (pair->stream.more);
    for (struct bytes rest = buf_bytes(&out); event_list_next(&rest, &event); previous = event, count++) {
        assert_true(bytes_is(event.type, name));
        assert_true(count == 0 || memcmp(previous.data.ptr, event.data.ptr, event.data.len) < 0);
    }
    buf_free(&out);
    return count;
}

static bool begins_with_gap(struct pair *pair, enum activity_start start, uint64_t cursor)
{
    struct activity_reader reader = {.lanes.list[0].cursor = cursor};
    bool gap;
    assert_int_equal(activity_stream_begin(&pair->ctx, start, &reader, &gap), OK);
    buf_free(&reader.spaces);
    return gap;
}

static void test_a_command_sends_more_activities_than_parcels(void **state)
{
    struct activity_reader reader = {0};
    enum { COUNT = 3200 };
    send(*state, COUNT);
    assert_in_range(deliver(*state), 2, 130);
    assert_int_equal(count_events(*state, &reader, "space.left"), COUNT);
}

static void test_a_stream_waits_for_the_source_partition(void **state)
{
    struct pair *pair = *state;
    struct activity_reader reader = {0}, late = {0};
    send(pair, 1);
    (void)deliver(pair);
    pair->seen = &pair->lagging.rows;
    assert_int_equal(count_events(pair, &reader, ""), 0);
    pair->seen = &pair->source.rows;
    assert_int_equal(count_events(pair, &reader, "space.left"), 1);

    pair->seen = &pair->lagging.rows;
    pair->world.now += 2 * 60 * 1000; /* the source has lost the command */
    assert_int_equal(count_events(pair, &late, "stream.gap"), 1);
}

static void test_a_long_outage_of_the_source_is_no_gap(void **state)
{
    struct pair *pair = *state;
    struct activity_reader readers[2] = {0};
    send(pair, 3);
    (void)deliver(pair);
    pair->world.now += 2 * 60 * 1000;
    for (unsigned extends = 0; extends < 2; extends++) {
        struct activity_reader *reader = &readers[extends];
        pair->stream = (struct stream_memory){.leaderless = ~stream_partition_bit(0), .may_extend_cursor = extends};
        pair->seen = &pair->lagging.rows;
        assert_int_equal(count_events(pair, reader, ""), 0);
        assert_int_equal(reader->lanes.last, extends);
        assert_int_not_equal(pair->stream.deferred, 0);
        pair->stream.leaderless = 0;
        pair->seen = &pair->source.rows;
        assert_int_equal(count_events(pair, reader, "space.left"), 3);
        assert_int_equal(reader->lanes.last, 0);
    }
}

static void test_expired_and_unknown_cursors_are_a_gap(void **state)
{
    struct pair *pair = *state;
    struct activity_reader reader = {0};
    uint64_t cursors[3];
    for (int i = 0; i < 3; i++) {
        pair->world.now += i == 2 ? LIMIT_EVENTS_MS : 0;
        send(pair, 1);
        (void)deliver(pair);
        assert_int_equal(count_events(pair, &reader, "space.left"), 1);
        cursors[i] = reader.lanes.list[0].cursor;
    }
    assert_true(begins_with_gap(pair, ACTIVITY_FROM_CURSOR, cursors[0]));
    assert_false(begins_with_gap(pair, ACTIVITY_FROM_CURSOR, cursors[1])); /* dropped, but nothing after it */
    assert_false(begins_with_gap(pair, ACTIVITY_FROM_CURSOR, cursors[2]));
    assert_true(begins_with_gap(pair, ACTIVITY_FROM_CURSOR, cursors[2] - 1));
    assert_true(begins_with_gap(pair, ACTIVITY_FROM_CURSOR, cursors[2] + 1));
    assert_true(begins_with_gap(pair, ACTIVITY_FROM_TIME, cursors[0]));
    assert_false(begins_with_gap(pair, ACTIVITY_FROM_TIME, 0));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_a_command_sends_more_activities_than_parcels, pair_new, pair_free),
        cmocka_unit_test_setup_teardown(test_a_stream_waits_for_the_source_partition, pair_new, pair_free),
        cmocka_unit_test_setup_teardown(test_a_long_outage_of_the_source_is_no_gap, pair_new, pair_free),
        cmocka_unit_test_setup_teardown(test_expired_and_unknown_cursors_are_a_gap, pair_new, pair_free)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
