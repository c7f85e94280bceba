/* A key with one row behaves as one with two, which the command version before it stores. */
#include <sys/param.h>

#include "actors/features.h"
#include "actors/queue/limits.h"
#include "actors/queue/reducers/publish_key.h"
#include "actors/queue/rows/topic_usage.h"
#include "actors/shared/ordered_key.h"
#include "tests/queue_model/model.h"
#include "tests/support/publish_forms.h"

enum { OLD, NEW, SECOND_MS = 1000, MINUTE_MS = 60 * SECOND_MS, LAG_MAX_MS = 10 * SECOND_MS };
#define YEAR_MS (365LL * 24 * 60 * MINUTE_MS)

struct client_key {
    int64_t time;
    uint64_t name;
};

static struct world *world_at(unsigned version)
{
    struct world *world = large_world(&large);
    world->known = version;
    ahead = 0;
    return world;
}

static void set_window(struct world *world, int64_t window_ms)
{
    static struct m_topic wish;
    wish = large;
    wish.dedup_window_ms = window_ms;
    put(world, RICH, ADMIN, &wish);
}

/* Returns the message's id. */
static uint64_t publish_with(struct world *world, struct client_key key, struct publish_head head)
{
    const struct caller caller = caller_of(ADMIN);
    struct publish_once once = {.key.b = {0xff, 0xff}}; /* a plain name that begins like an ordered one */
    struct buf item = {0}, items = {0};
    struct reply reply = {0};
    struct bytes part;
    struct id_run ids;
    enum err err;
    memcpy(once.key.b + 2, &key.name, sizeof key.name);
    buf_add(&item, &(struct publish_ordered){key.time, PUBLISH_HASHED}, sizeof(struct publish_ordered));
    buf_add(&item, &once, sizeof once);
    publish_add_at_version(&item, world->known, head, &(struct queue_message){.priority = PRIORITY_DEFAULT});
    coalesced_add(&items, &caller, buf_bytes(&item));
    assert_int_equal(run_coalesced(world, QUEUE_DO_PUBLISH_ORDERED, RICH, &items, &reply), OK);
    struct bytes rest = buf_bytes(&reply.body);
    assert_true(coalesced_part(&rest, &err, &part) && err == OK && part.len == 1 + sizeof ids);
    memcpy(&ids, part.ptr + 1, sizeof ids);
    reply_close(&reply);
    buf_free(&item);
    buf_free(&items);
    return ids.first;
}

static uint64_t publish(struct world *world, struct client_key key)
{
    return publish_with(world, key, (struct publish_head){0});
}

/* Small commands, so that a sweep is interrupted. The next publish may find rows that have expired since. */
static void run_alarm(struct world *world)
{
    struct run_due_ask ask = {0};
    FIELD_SET(run_due_ask_fields, &ask, struct run_due_ask, max, 8);
    while (queue_next_due(rows_of(world)) <= world->now) {
        struct reply reply = {0};
        assert_int_equal(run(world, QUEUE_DO_RUN_DUE, -1, ADMIN, &ask, &reply), OK);
        reply_close(&reply);
    }
}

/* ---- costs ---- */

static unsigned key_puts, key_deletes;

static bool is_key_row(uint8_t table, struct bytes key)
{
    const uint8_t type = table == TABLE_QUEUE ? key.ptr[sizeof(uint64_t)] : 0;
    return type == ROW_DEDUP || type == ROW_DEDUP_TIME || type == ROW_ORDERED_KEY;
}

static enum err count_put(struct rows *rows, uint8_t table, struct bytes key, struct bytes value)
{
    key_puts += is_key_row(table, key);
    return counted->put(rows, table, key, value);
}

static enum err count_delete(struct rows *rows, uint8_t table, struct bytes key)
{
    key_deletes += is_key_row(table, key);
    return counted->del(rows, table, key);
}

static void check_writes_for_each_key(unsigned version, int64_t window_ms, unsigned writes)
{
    enum { PUBLISHES = 2000, SKEW_MS = 100 };
    struct world *world = world_at(version);
    struct rows_ops counting = *(counted = rows_of(world)->ops);
    counting.put = count_put;
    counting.del = count_delete;
    rows_of(world)->ops = &counting;
    key_puts = key_deletes = 0;
    set_window(world, window_ms);
    for (uint64_t name = 0; name < PUBLISHES; name++) {
        world->now += (int64_t)below(&world->random, 160);
        (void)publish(world, (struct client_key){world->now + ((int64_t)(name % 3) - 1) * SKEW_MS, name});
        run_alarm(world);
    }
    assert_in_range(key_deletes, 1, key_puts - 1);
    world->now += LIMIT_PUBLISH_KEY_MS + SECOND_MS;
    run_alarm(world);
    assert_int_equal(key_puts, writes * PUBLISHES);
    assert_int_equal(key_deletes, writes * PUBLISHES);
    check_rows(world);
    queue_world_close(world);
}

static void test_an_ordered_key_takes_one_put_and_one_delete(void **state)
{
    (void)state;
    check_writes_for_each_key(KEY_ROWS_SINCE - 1, LIMIT_DEDUP_DEFAULT_MS, 2);
    check_writes_for_each_key(KEY_ROWS_SINCE, LIMIT_DEDUP_DEFAULT_MS, 1);
    check_writes_for_each_key(KEY_ROWS_SINCE, 0, 1);
}

static uint64_t charged_bytes(struct world *world)
{
    struct row_usage usage = {.rows = rows_of(world), .category = USAGE_TOPIC_EXTRAS};
    assert_int_equal(rows_get(usage.rows, TABLE_TOPIC, bytes_str(topic_names_of[RICH]), &usage.value), OK);
    assert_int_equal(topic_measure(&usage), OK);
    return usage.bytes;
}

/* A few keys from a slow clock precede those of a fast one. */
static void test_a_steady_load_takes_no_more_of_a_quota(void **state)
{
    static const int64_t skews_ms[] = {100, 2000, 19000, MINUTE_MS};
    (void)state;
    for (size_t i = 0; i < ARRAY_LEN(skews_ms); i++) {
        struct world *worlds[] = {world_at(KEY_ROWS_SINCE - 1), world_at(KEY_ROWS_SINCE)};
        for (uint64_t name = 0; name < 800; name++) {
            for (int w = OLD; w <= NEW; w++) {
                const int64_t now = worlds[w]->now += 250;
                (void)publish(worlds[w], (struct client_key){now + (name % 4 == 0 ? -1 : 1) * skews_ms[i], name});
                run_alarm(worlds[w]);
            }
            assert_in_range(charged_bytes(worlds[NEW]), 1, charged_bytes(worlds[OLD]));
        }
        queue_world_close(worlds[OLD]);
        queue_world_close(worlds[NEW]);
    }
}

/* With two rows, a topic's sample of rows begins with those of its dedup_ids, which are shorter than a key's. */
static void test_keys_beside_dedup_ids_are_charged_by_the_same_sample(void **state)
{
    enum { PUBLISHES = 100 };
    (void)state;
    struct world *worlds[] = {world_at(KEY_ROWS_SINCE - 1), world_at(KEY_ROWS_SINCE)};
    for (int w = OLD; w <= NEW; w++) {
        set_window(worlds[w], LIMIT_DEDUP_DEFAULT_MS);
        for (uint64_t name = 0; name < PUBLISHES; name++) {
            (void)publish_with(worlds[w], (struct client_key){worlds[w]->now, name},
                               (struct publish_head){.has_dedup = 1, .dedup = {(uint8_t)name}});
        }
    }
    assert_int_equal(charged_bytes(worlds[NEW]),
                     charged_bytes(worlds[OLD]) - (uint64_t)PUBLISHES * (DEDUP_KEYS_BYTES - ORDERED_KEY_BYTES));
    queue_world_close(worlds[OLD]);
    queue_world_close(worlds[NEW]);
}

/* ---- retries ---- */

static void test_a_longer_window_brings_back_no_key_that_waits_behind_another(void **state)
{
    (void)state;
    struct world *world = world_at(KEY_ROWS_SINCE);
    const struct client_key older = {world->now, 1}, younger = {world->now - 1, 2};
    set_window(world, LIMIT_DEDUP_DEFAULT_MS);
    const uint64_t older_id = publish(world, older);
    world->now += SECOND_MS;
    const uint64_t younger_id = publish(world, younger);
    world->now += LIMIT_DEDUP_DEFAULT_MS - 1;
    run_alarm(world);
    assert_int_equal(numbers(world).ordered_keys, 2);
    set_window(world, LIMIT_DEDUP_MS);
    assert_int_not_equal(publish(world, older), older_id);
    assert_int_equal(publish(world, younger), younger_id);
    check_rows(world);
    queue_world_close(world);
}

/* ---- a search ---- */

static int64_t clock_error(struct random *random)
{
    static const int64_t errors_ms[] = {0, 0, 100, 100, 1000, 2000, 2001, MINUTE_MS, YEAR_MS};
    const int64_t sign = below(random, 2) == 0 ? 1 : -1;
    return sign * errors_ms[below(random, ARRAY_LEN(errors_ms))];
}

/* How long the oldest row has waited for its erasure. */
static int64_t overdue_ms(struct world *world)
{
    static const enum queue_row types[] = {ROW_DEDUP, ROW_ORDERED_KEY};
    struct topic topic = {0};
    int64_t most = 0;
    assert_true(topic_is(world, RICH, &topic));
    for (size_t i = 0; i < ARRAY_LEN(types); i++) {
        struct walk walk = queue_rows(rows_of(world), TABLE_QUEUE, queue_key((uint64_t)topic.tid, types[i]));
        struct bytes name, value;
        while (walk_next(&walk, &name, &value) == OK) {
            struct dedup_row row;
            memcpy(&row, value.ptr, sizeof row);
            most = MAX(most, world->now - row.at - topic.dedup_window_ms);
        }
    }
    return most;
}

static void disturb(struct random *random, struct world *worlds[2])
{
    static const int64_t windows_ms[] = {0, MINUTE_MS, LIMIT_DEDUP_DEFAULT_MS, 3LL * MINUTE_MS};
    const uint64_t event = below(random, 4);
    const int64_t window_ms = windows_ms[below(random, ARRAY_LEN(windows_ms))];
    if (event == 0) {
        ahead = clock_error(random);
    } else if (event == 1) {
        assert_int_equal(queue_kind.repair(rows_of(worlds[OLD])), OK);
        assert_int_equal(queue_kind.repair(rows_of(worlds[NEW])), OK);
    } else {
        set_window(worlds[OLD], window_ms);
        set_window(worlds[NEW], window_ms);
    }
    check_rows(worlds[NEW]);
}

/* A new key or a retry, often of a key that expires about now. */
static void send_to_both(struct random *random, struct world *worlds[2], struct client_key *keys, size_t step)
{
    enum { STEPS_IN_WINDOW = 120 };
    const size_t back = below(random, 2) == 0 ? STEPS_IN_WINDOW - 10 + below(random, 20) : 1 + below(random, 300);
    keys[step] = (struct client_key){worlds[NEW]->now + ahead + clock_error(random), step};
    if (below(random, 10) == 0) {
        keys[step].time = KEY_TIME_NONE;
    } else if (back <= step && below(random, 2) == 0) {
        keys[step] = keys[step - back];
    }
    struct client_key key = keys[step];
    if (below(random, 20) == 0) {
        key.time = KEY_TIME_UNKNOWN;
    }
    const uint64_t id = publish(worlds[NEW], key);
    assert_int_equal(publish(worlds[OLD], key), id);
    assert_int_equal(publish(worlds[NEW], keys[step]), id);
}

static void test_a_retry_gets_what_it_got_with_two_rows(void **state)
{
    enum { RUNS = 12, STEPS = 1000 };
    static struct client_key keys[STEPS];
    struct random random;
    uint64_t steps_with_both_types = 0;
    (void)state;
    random_init_seed(&random, test_seed(__func__));
    for (unsigned n = 0; n < RUNS; n++) {
        struct world *worlds[] = {world_at(KEY_ROWS_SINCE - 1), world_at(KEY_ROWS_SINCE - 1)};
        int64_t old_overdue_ms = 0;
        const size_t upgrade_step = below(&random, STEPS / 4);
        for (size_t step = 0; step < STEPS; step++) {
            worlds[NEW]->known += step == upgrade_step;
            worlds[OLD]->now = worlds[NEW]->now += (int64_t)below(&random, 2ULL * SECOND_MS);
            send_to_both(&random, worlds, keys, step);
            if (below(&random, 40) == 0) {
                disturb(&random, worlds);
            }
            run_alarm(worlds[OLD]);
            run_alarm(worlds[NEW]);
            old_overdue_ms = MAX(old_overdue_ms, overdue_ms(worlds[OLD]));
            assert_in_range(overdue_ms(worlds[NEW]), 0, old_overdue_ms + LAG_MAX_MS);
            const struct topic_state topic = numbers(worlds[NEW]);
            assert_true(step >= upgrade_step || topic.ordered_keys == 0);
            steps_with_both_types += topic.ordered_keys > 0 && topic.dedups > topic.ordered_keys;
        }
        queue_world_close(worlds[OLD]);
        queue_world_close(worlds[NEW]);
    }
    assert_true(steps_with_both_types > RUNS * STEPS / 4);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_an_ordered_key_takes_one_put_and_one_delete),
        cmocka_unit_test(test_a_steady_load_takes_no_more_of_a_quota),
        cmocka_unit_test(test_keys_beside_dedup_ids_are_charged_by_the_same_sample),
        cmocka_unit_test(test_a_longer_window_brings_back_no_key_that_waits_behind_another),
        cmocka_unit_test(test_a_retry_gets_what_it_got_with_two_rows)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
