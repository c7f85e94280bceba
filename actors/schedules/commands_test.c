/* A run that was planned for an earlier version of its schedule does nothing. A blocked run is retried later. */
#include "actors/features.h"
#include "actors/queue/queue.h"
#include "actors/schedules/inner.h"
#include "tests/support/world.h"

enum { HOUR_MS = 3600 * 1000 };
#define TOPIC BYTES_LIT("reports")
#define NAME BYTES_LIT("hourly")

static struct {
    struct world world;
    struct arena arena;
    struct id owner;
    int64_t tid;
    struct queue_key key;
} fixture;

static struct rows *stored_rows(void)
{
    return &fixture.world.replicas[0].rows.rows;
}

static void apply(const struct kind *kind, uint8_t tag, const void *in)
{
    struct reply reply = {0};
    assert_int_equal(world_run(&fixture.world, kind, tag, TOPIC, fixture.owner, in, &reply), OK);
    reply_close(&reply);
}

static struct bytes to_arena(struct buf *buf)
{
    struct bytes copy = arena_copy(&fixture.arena, buf_bytes(buf));
    buf_free(buf);
    return copy;
}

static void put_topic(void)
{
    struct topic topic = {0};
    struct put_topic in = {0};
    struct buf packed = {0};
    FIELD_SET(topic_fields, &topic, struct topic, name, TOPIC);
    FIELD_SET(topic_fields, &topic, struct topic, owner, fixture.owner);
    field_pack(&packed, topic_fields, &topic);
    FIELD_SET(put_topic_fields, &in, struct put_topic, topic, to_arena(&packed));
    apply(&queue_kind, QUEUE_DO_PUT, &in);
    assert_int_equal(topic_find(stored_rows(), TOPIC, &topic), OK);
    fixture.tid = topic.tid;
    fixture.key = schedule_key((uint64_t)topic.tid, NAME);
}

static void change_schedule(uint8_t tag)
{
    struct topic_schedule schedule = {0};
    struct schedule_change change = {0};
    struct buf packed = {0};
    SCHEDULE_SET(&schedule, topic, TOPIC);
    SCHEDULE_SET(&schedule, name, NAME);
    SCHEDULE_SET(&schedule, every_ms, HOUR_MS);
    SCHEDULE_SET(&schedule, next_at, HOUR_MS);
    field_pack(&packed, topic_schedule_fields, &schedule);
    FIELD_SET(schedule_change_fields, &change, struct schedule_change, tid, fixture.tid);
    FIELD_SET(schedule_change_fields, &change, struct schedule_change, name, NAME);
    FIELD_SET(schedule_change_fields, &change, struct schedule_change, settings, to_arena(&packed));
    apply(&schedules_kind, tag, &change);
}

static struct topic_schedule stored(void)
{
    struct topic_schedule schedule;
    assert_int_equal(schedule_load(stored_rows(), &fixture.arena, key_of(&fixture.key), &schedule), OK);
    return schedule;
}

/* What the alarm would send for the next occurrence. */
static struct schedule_run plan_run(void)
{
    struct topic_schedule schedule = stored();
    struct schedule_occurrence occurrence = {0};
    struct schedule_run run = {0};
    struct buf items = {0};
    struct bytes item;
    struct procedure p = {.arena = &fixture.arena, .known = SCHEDULES_SINCE};
    const struct topic topic = {.partitions = 1};
    assert_int_equal(schedule_encode_message(&p, &topic, SOURCE_SCHEDULE, &schedule, schedule.next_at, &item), OK);
    FIELD_SET(schedule_occurrence_fields, &occurrence, struct schedule_occurrence, at, schedule.next_at);
    FIELD_SET(schedule_occurrence_fields, &occurrence, struct schedule_occurrence, item, item);
    field_objects_add(&items, schedule_occurrence_fields, &occurrence);
    FIELD_SET(schedule_run_fields, &run, struct schedule_run, key, key_of(&fixture.key));
    FIELD_SET(schedule_run_fields, &run, struct schedule_run, version, schedule.version);
    FIELD_SET(schedule_run_fields, &run, struct schedule_run, occurrences, to_arena(&items));
    FIELD_SET(schedule_run_fields, &run, struct schedule_run, next_at, schedule.next_at + HOUR_MS);
    return run;
}

static void expect_published_after(struct schedule_run run, int64_t count)
{
    apply(&schedules_kind, SCHEDULE_DO_RUN, &run);
    assert_int_equal(stored().published, count);
    assert_int_equal(stored().next_at, (count + 1) * HOUR_MS);
}

static int set_up(void **state)
{
    (void)state;
    memset(&fixture, 0, sizeof fixture);
    world_open(&fixture.world, 1);
    fixture.owner = (struct id){{[6] = 0x80, [7] = 1, [8] = 0x80}}; /* in partition 1 */
    put_topic();
    change_schedule(SCHEDULE_DO_PUT);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    world_close(&fixture.world);
    arena_close(&fixture.arena);
    return 0;
}

static void test_a_run_that_two_leaders_send_publishes_once(void **state)
{
    (void)state;
    struct schedule_run first = plan_run();
    expect_published_after(first, 1);
    expect_published_after(first, 1);
    expect_published_after(plan_run(), 2);
    expect_published_after(first, 2);
}

static void test_a_run_from_before_a_change_publishes_nothing(void **state)
{
    (void)state;
    struct schedule_run run = plan_run();
    change_schedule(SCHEDULE_DO_PUT);
    expect_published_after(run, 0);
    run = plan_run();
    change_schedule(SCHEDULE_DO_DELETE);
    apply(&schedules_kind, SCHEDULE_DO_RUN, &run);
    change_schedule(SCHEDULE_DO_PUT);
    expect_published_after(run, 0);
    expect_published_after(plan_run(), 1);
}

static void test_a_blocked_run_is_retried_after_ten_seconds(void **state)
{
    (void)state;
    struct schedule_run run = {0};
    FIELD_SET(schedule_run_fields, &run, struct schedule_run, key, key_of(&fixture.key));
    FIELD_SET(schedule_run_fields, &run, struct schedule_run, version, stored().version);
    FIELD_SET(schedule_run_fields, &run, struct schedule_run, next_at, HOUR_MS);
    FIELD_SET(schedule_run_fields, &run, struct schedule_run, failure, BYTES_LIT("waiting: the disk is full"));
    apply(&schedules_kind, SCHEDULE_DO_POSTPONE, &run);
    assert_int_equal(schedules_next_due(stored_rows()), test_wall(fixture.world.now) + 10000);
    expect_published_after(plan_run(), 1);
    assert_int_equal(schedules_next_due(stored_rows()), test_wall(fixture.world.now));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_a_run_that_two_leaders_send_publishes_once, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_a_blocked_run_is_retried_after_ten_seconds, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_a_run_from_before_a_change_publishes_nothing, set_up, tear_down)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
