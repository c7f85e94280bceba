/* After any history, the sparse index of firing times gives what a scan of the records gives. */
#include "actors/reminders/due.h"

#include <stdlib.h>
#include <sys/param.h>

#include "actors/backfill/backfill.h"
#include "actors/reminders/alert.h"
#include "actors/reminders/schedule.h"
#include "node/base/walk.h"
#include "tests/support/world.h"

enum { HOUR_MS = 3600000, DAY_MS = 24 * HOUR_MS, STEPS = 150, FIRINGS_MAX = 2 * STEPS };

static struct world world;
static struct rows *const rows = &world.replicas[0].rows.rows;

static struct id user(uint64_t number)
{
    return id_make(1000, 1, number + 1);
}

static bool one_in(uint64_t count)
{
    return below(&world.random, count) == 0;
}

/* Whole hours, so that due times, snoozes and alerts often coincide. */
static int64_t random_time(void)
{
    return (test_wall(world.now) / HOUR_MS + (int64_t)below(&world.random, 30)) * HOUR_MS;
}

static struct id run(const struct kind *kind, uint8_t op, struct id caller, const void *in)
{
    struct reply reply = {0};
    world.now++;
    assert_true(err_status(world_run(&world, kind, op, id_bytes(&caller), caller, in, &reply)) < 500);
    struct id made = reply.location;
    reply_close(&reply);
    return made;
}

static void backfill(int64_t count)
{
    run(&backfill_kind, BACKFILL_STEP, user(0), &(struct backfill_step){{.has = 3}, TABLE_REMINDER_ORDER, count});
}

static void open_world(uint64_t seed)
{
    world_open(&world, seed);
    world.check_every = 1;
    world_account(&world, user(0), "ada");
    world_account(&world, user(1), "bob");
}

/* Creates a reminder if `before` has only an owner, and else patches it. */
static struct id write_reminder(const struct reminder *before, struct reminder_body body)
{
    struct reminder after, times = {0};
    struct reply reply = {0};
    bool is_new = id_is_none(before->id);
    enum err err = schedule_change(before, &body, is_new, test_wall(world.now), &after, &reply);
    reply_close(&reply);
    if (err != OK) {
        return before->id;
    }
    schedule_copy(&times, &after);
    BODY_SET(&body, times, times);
    BODY_SET(&body, id, before->id);
    BODY_SET(&body, title, BYTES_LIT("title"));
    return run(&reminders_kind, is_new ? REMINDER_DO_CREATE : REMINDER_DO_PATCH, before->owner, &body);
}

static struct reminder_body random_body(bool has_time)
{
    struct reminder_body body = {0};
    if (has_time) {
        body.all_day = one_in(10);
        BODY_SET(&body, due_at, body.all_day ? random_time() / DAY_MS * DAY_MS : random_time());
    } else if (one_in(4)) {
        body.set.null = BODY_BIT(due_at) | BODY_BIT(recurrence);
    }
    if (one_in(has_time ? 6 : 2)) {
        BODY_SET(&body, status, (int)below(&world.random, 3));
    }
    if (has_time && one_in(6)) {
        BODY_SET(&body, recurrence, BYTES_LIT("FREQ=HOURLY;INTERVAL=3"));
    }
    if (one_in(4)) {
        BODY_SET(&body, alert_before_ms, (1 + (int64_t)below(&world.random, 3)) * HOUR_MS);
    }
    return body;
}

/* As the leader does, which leaves out a reminder whose time zone it does not know. Returns the size of the batch. */
static size_t fire(bool skips)
{
    struct due_walk walk = {.rows = rows, .until_ms = test_wall(world.now)};
    struct due_item items[LIMIT_FIRE_BATCH];
    struct due_key key;
    struct reminder r;
    size_t len = 0;
    for (unsigned n = 0, days = 0; n < LIMIT_FIRE_BATCH && due_walk_next(&walk, &key, &r) == OK; n++) {
        items[len] = (struct due_item){.id = r.id, .version = r.version, .at = due_key_time(due_key_bytes(&key))};
        assert_true(schedule_ring(&r, walk.until_ms, &days, &items[len]));
        len += !(skips && one_in(4));
    }
    struct reminder_fire in = {{.has = 1}, bytes_of(items, len * sizeof *items)};
    run(&reminders_kind, REMINDER_DO_FIRE, user(0), &in);
    return len;
}

static void change(const struct reminder *r)
{
    static const uint8_t ops[] = {REMINDER_DO_DELETE, REMINDER_DO_UNDO};
    if (one_in(4)) {
        run(&reminders_kind, REMINDER_DO_SNOOZE, r->owner,
            &(struct reminder_snooze){{.has = 3}, r->id, .until = random_time()});
    } else if (one_in(2)) {
        run(&reminders_kind, ops[one_in(4)], r->owner, &(struct reminder_id){{.has = 1}, .id = r->id});
    } else {
        write_reminder(r, random_body(one_in(2)));
    }
}

static uint64_t count_rows(uint8_t table)
{
    uint64_t count = 0;
    assert_int_equal(walk_count(rows, table, BYTES_NONE, &count), OK);
    return count;
}

static int compare_keys(const void *a, const void *b)
{
    return memcmp(a, b, sizeof(struct due_key));
}

static size_t scan_records(struct due_key out[FIRINGS_MAX])
{
    struct walk walk = walk_of(rows, TABLE_REMINDER, BYTES_NONE);
    struct bytes key, value;
    size_t len = 0;
    while (walk_next(&walk, &key, &value) == OK) {
        struct reminder r = {0};
        assert_int_equal(field_unpack(reminder_fields, value, &r), OK);
        if (REMINDER_HAS(&r, armed_at)) {
            out[len++] = due_key(r.armed_at, r.id);
        }
        if (alert_is_pending(rows, &r)) {
            out[len++] = due_key(r.armed_at - r.alert_before_ms, r.id);
        }
    }
    qsort(out, len, sizeof *out, compare_keys);
    return len;
}

/* Returns how many reminders are deferred. */
static uint64_t compare_with_scan(void)
{
    struct due_key wanted[FIRINGS_MAX], key;
    struct due_walk walk = {.rows = rows, .until_ms = random_time()};
    struct reminder r;
    size_t len = scan_records(wanted), due = 0, between = 0;
    int64_t after_ms = random_time();
    assert_int_equal(reminders_due(rows), len > 0 ? due_key_time(due_key_bytes(wanted)) : INT64_MAX);
    for (; due < len && due_key_time(due_key_bytes(&wanted[due])) <= walk.until_ms; due++) {
        between += due_key_time(due_key_bytes(&wanted[due])) > after_ms;
    }
    for (size_t i = 0; i < MIN(due, LIMIT_FIRE_BATCH); i++) {
        assert_int_equal(due_walk_next(&walk, &key, &r), OK);
        assert_memory_equal(&key, &wanted[i], sizeof key);
    }
    assert_true(due >= LIMIT_FIRE_BATCH || due_walk_next(&walk, &key, &r) == ERR_NOT_FOUND);
    assert_int_equal(reminders_count_due(rows, after_ms, walk.until_ms, 10), MIN(between, 10));
    return len - count_rows(TABLE_REMINDER_DUE);
}

static uint64_t run_history(void)
{
    struct id made[STEPS];
    uint64_t len = 0, deferred = 0;
    for (int step = 0; step < STEPS; step++) {
        struct reminder r = {.owner = user(one_in(5))};
        struct bytes packed;
        if (len == 0 || one_in(3)) {
            made[len++] = write_reminder(&r, random_body(!one_in(8)));
        } else if (one_in(8)) {
            world.now += (int64_t)below(&world.random, 6) * HOUR_MS;
            fire(one_in(3));
        } else if (reminder_load(rows, made[len - 1 - below(&world.random, MIN(len, 15))], &r, &packed) == OK) {
            change(&r);
        }
        if (step == 2 * STEPS / 3) {
            world_lose_rows(&world);
        } else if (step % 5 == 4) {
            backfill(10);
        }
        deferred += compare_with_scan();
    }
    world_end_account(&world, user(0));
    return deferred + compare_with_scan();
}

static void test_firings_are_those_of_a_scan(void **unused)
{
    uint64_t seed = test_seed("due"), deferred = 0;
    (void)unused;
    for (int i = 0; i < test_runs(6); i++) {
        open_world(seed + (uint64_t)i);
        deferred += run_history();
        world_close(&world);
    }
    assert_true(deferred > 0);
}

static void test_a_run_has_few_rows_and_fires_in_full_batches(void **unused)
{
    enum { COUNT = LIMIT_FIRE_BATCH + 6 };
    (void)unused;
    open_world(1);
    for (int i = 0; i < COUNT; i++) {
        struct reminder_body body = {0};
        BODY_SET(&body, due_at, test_wall(world.now) + HOUR_MS);
        write_reminder(&(struct reminder){.owner = user(0)}, body);
        if (i == 0) {
            backfill(1);
        }
    }
    assert_int_equal(count_rows(TABLE_REMINDER_DUE), 1);
    assert_int_equal(count_rows(TABLE_REMINDER_ORDER), COUNT + 1);
    world.now += DAY_MS;
    assert_int_equal(fire(false), LIMIT_FIRE_BATCH);
    assert_int_equal(fire(false), COUNT - LIMIT_FIRE_BATCH);
    assert_int_equal(count_rows(TABLE_REMINDER_DUE), 0);
    world_close(&world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_firings_are_those_of_a_scan),
                                       cmocka_unit_test(test_a_run_has_few_rows_and_fires_in_full_batches)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
