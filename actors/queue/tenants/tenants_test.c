/* Tenants in the queue's reducers: what a receive costs, and their rows under random commands and losses. */
#include "actors/features.h"
#include "actors/queue/control/purge.h"
#include "actors/queue/tenants/tenant_change.h"
#include "tests/queue_model/model.h"

static uint64_t first_tenant, tenants_in_batch;

static void next_tenant(struct queue_message *message, size_t n)
{
    const uint64_t name = first_tenant + n % tenants_in_batch;
    message->tenant_hash = queue_message_key_hash(bytes_of(&name, sizeof name));
}

static void publish_for(struct world *world, uint64_t first, uint64_t tenants, size_t each)
{
    const struct queue_message message = {.priority = PRIORITY_DEFAULT};
    first_tenant = first;
    tenants_in_batch = tenants;
    assert_int_equal(publish_many(world, RICH, tenants * each, (struct publish_head){0}, message, next_tenant), OK);
}

static void set_limits(struct world *world, int topic, int group, struct tenant_limits limits)
{
    struct control_ask ask = {0};
    struct reply reply = {0};
    FIELD_SET(control_ask_fields, &ask, struct control_ask, group, bytes_str(group_names_of[group]));
    FIELD_SET(control_ask_fields, &ask, struct control_ask, tenant_max_in_flight, limits.max_in_flight);
    FIELD_SET(control_ask_fields, &ask, struct control_ask, tenant_rate_limit, limits.rate_limit);
    FIELD_SET(control_ask_fields, &ask, struct control_ask, tenant_rate_window_ms, limits.rate_window_ms);
    if (world->known >= TENANT_CONTROL_SINCE) {
        FIELD_SET(control_ask_fields, &ask, struct control_ask, tenant_order, chance(world, 2));
    }
    (void)run(world, QUEUE_DO_CONTROL, topic, ADMIN, &ask, &reply);
    reply_close(&reply);
}

/* ---- row accesses ---- */

static enum err count_get(struct rows *rows, uint8_t table, struct bytes key, struct bytes *out)
{
    looks++;
    return counted->get(rows, table, key, out);
}

static enum err count_put(struct rows *rows, uint8_t table, struct bytes key, struct bytes value)
{
    looks++;
    return counted->put(rows, table, key, value);
}

static enum err count_del(struct rows *rows, uint8_t table, struct bytes key)
{
    looks++;
    return counted->del(rows, table, key);
}

/* Receives one message, and returns the row accesses of that command. */
static unsigned receive_counting(struct world *world, struct received *out)
{
    bool more;
    counted = rows_of(world)->ops;
    const struct rows_ops ops = {
        .get = count_get, .seek_ge = count_seek_ge, .seek_lt = counted->seek_lt, .put = count_put, .del = count_del};
    rows_of(world)->ops = &ops;
    looks = 0;
    assert_int_equal(receive_some(world, 1, out, &more), 1);
    rows_of(world)->ops = counted;
    return looks;
}

static struct world *tenant_world(void)
{
    struct world *world = large_world(&large);
    world->known = TENANTS_SINCE;
    return world;
}

/* Every tenant gets one message. If that is its limit, all are held when another tenant arrives. */
static unsigned cost_among(uint64_t tenants, struct tenant_limits limits)
{
    struct world *world = tenant_world();
    struct received received = {0};
    bool more;
    set_limits(world, RICH, 0, limits);
    publish_for(world, 1, tenants, 2);
    for (uint64_t taken = 0; taken < tenants; taken += 10) {
        assert_int_equal(receive_some(world, 10, &received, &more), 10);
    }
    assert_int_equal(first_group(world).tenants.counts.held, limits.rate_window_ms > 0 ? tenants : 0);
    publish_for(world, tenants + 1, 1, 2);
    const unsigned cost = receive_counting(world, &received);
    queue_world_close(world);
    return cost;
}

/* The rows of the model are one array, too slow for more tenants. bench/compare has 10,000. */
static void test_a_receive_costs_the_same_with_any_number_of_tenants(void **state)
{
    (void)state;
    static const struct tenant_limits limits[] = {{0, 0, 0}, {1, 0, 1000}, {0, 1, 1000}};
    const int many = 1000;
    for (size_t i = 0; i < ARRAY_LEN(limits); i++) {
        const unsigned cost = cost_among(10, limits[i]);
        assert_int_equal(cost_among((uint64_t)many, limits[i]), cost);
        print_message("%u row accesses with 10 and with %d tenants\n", cost, many);
    }
}

static void test_a_new_group_does_not_read_a_backlog(void **state)
{
    (void)state;
    struct world *world = tenant_world();
    struct received received = {0};
    publish_for(world, 1, 1, 3000);
    publish_for(world, 2, 1, 1);
    assert_in_range(receive_counting(world, &received), 1, 100);
    assert_in_range(receive_counting(world, &received), 1, 50);
    assert_int_equal(received.smallest, 3001);
    queue_world_close(world);
}

/* ---- peeking and repairing ---- */

/* Messages 1 to 3 are of one tenant, and 4 to 6 of another. */
static struct world *world_of_two_tenants(void)
{
    struct world *world = tenant_world();
    set_limits(world, RICH, 0, (struct tenant_limits){0, 100, 1000});
    publish_for(world, 1, 1, 3);
    publish_for(world, 2, 1, 3);
    return world;
}

static void test_a_peek_names_the_next_delivery(void **state)
{
    (void)state;
    struct world *world = world_of_two_tenants();
    for (int n = 0; n < 6; n++) {
        struct command_context ctx = {.rows = rows_of(world), .arena = &world->arenas[1], .now_ms = world->now};
        struct queue queue;
        struct queue_group *group;
        struct received received = {0};
        uint64_t number;
        uint32_t priority;
        assert_int_equal(queue_open(&queue, &ctx, bytes_str(topic_names_of[RICH])), OK);
        assert_int_equal(queue_group_load(&queue, 1, &group), OK);
        assert_int_equal(receive_peek(&queue, group, &number, &priority), OK);
        (void)receive_counting(world, &received);
        assert_int_equal(received.smallest, number);
    }
    queue_world_close(world);
}

static void test_no_message_is_lost_with_another_row(void **state)
{
    (void)state;
    for (size_t at = 0, rows = 1; at < rows; at++) {
        struct world *world = world_of_two_tenants();
        struct received received = {0};
        struct buf receipts = {0};
        bool more, delivered[IDS] = {false};
        assert_int_equal(receive_some(world, 3, &received, &more), 3);
        settle_last(world, &received, SETTLE_NACK, -1);
        rows = world->replicas[0].rows.len;
        const struct model_row lost = world->replicas[0].rows.list[at];
        if (lost.table != TABLE_TOPIC && lost.table != TABLE_QUEUE_MESSAGE) {
            assert_int_equal(rows_del(rows_of(world), lost.table, arena_copy(&world->arenas[1], lost.key)), OK);
        }
        assert_int_equal(queue_kind.repair(rows_of(world)), OK);
        check_rows(world);
        world->now += large.visibility_ms;
        step_run_due(world);
        receive_all(world, 0, delivered, &receipts);
        assert_int_equal(receipts.len, 6 * sizeof(struct settle_one));
        buf_free(&receipts);
        queue_world_close(world);
    }
}

static void test_the_alarm_finishes_the_purge_of_a_tenant(void **state)
{
    (void)state;
    struct world *world = tenant_world();
    const uint64_t name = 1;
    struct purge_request purge = {0};
    struct reply reply = {0};
    world->known = TENANT_CONTROL_SINCE;
    set_limits(world, RICH, 0, (struct tenant_limits){0});
    publish_for(world, name, 1, 600);
    FIELD_SET(purge_request_fields, &purge, struct purge_request, tenant, bytes_of(&name, sizeof name));
    assert_int_equal(run(world, QUEUE_DO_PURGE_ONCE, RICH, ADMIN, &purge, &reply), OK);
    assert_in_range(first_group(world).dropped, 1, 599);
    publish_for(world, name, 2, 1);
    world->now += 2000;
    step_run_due(world);
    assert_int_equal(first_group(world).dropped, 600);
    check_rows(world);
    reply_close(&reply);
    queue_world_close(world);
}

/* ---- random commands ---- */

static void publish_random(struct world *world, int topic)
{
    static const uint32_t priorities[] = {PRIORITY_DEFAULT, PRIORITY_DEFAULT, 7, 2000};
    struct queue_message message = {.priority = priorities[below(&world->random, ARRAY_LEN(priorities))]};
    struct publish_head head = {.delay_ms = chance(world, 6) ? 50 : 0};
    if (chance(world, 3)) {
        message.key = BYTES_LIT("k1");
        message.key_hash = queue_message_key_hash(message.key);
    }
    if (chance(world, 4)) {
        message.expires_at = 1 + (int64_t)below(&world->random, 300);
    }
    first_tenant = 1 + below(&world->random, 3);
    tenants_in_batch = 1 + below(&world->random, 3);
    (void)publish_many(world, topic, 1 + below(&world->random, 5), head, message, next_tenant);
}

static void treat_differently(struct world *world, int topic)
{
    const uint64_t name = 1 + below(&world->random, 3);
    struct tenant_settings own = {0};
    struct tenant_change change = {0};
    struct purge_request purge = {0};
    struct reply reply = {0};
    TENANT_SETTING_SET(&own, tenant, bytes_of(&name, sizeof name));
    const int64_t value = (int64_t)below(&world->random, 4);
    switch (below(&world->random, 6)) {
    case 0: TENANT_SETTING_SET(&own, paused, value < 2); break;
    case 1: TENANT_SETTING_SET(&own, paused_until, world->now + 100 * value); break;
    case 2: TENANT_SETTING_SET(&own, max_in_flight, value); break;
    case 3: TENANT_SETTING_SET(&own, rate_limit, value); break;
    case 4: TENANT_SETTING_SET(&own, max_backlog, 3 * value); break;
    default: FIELD_SET(purge_request_fields, &purge, struct purge_request, tenant, own.tenant);
    }
    FIELD_SET(tenant_change_fields, &change, struct tenant_change, group,
              bytes_str(group_names_of[below(&world->random, GROUPS)]));
    FIELD_SET(tenant_change_fields, &change, struct tenant_change, settings, own);
    FIELD_SET(tenant_change_fields, &change, struct tenant_change, resets, chance(world, 4));
    enum err err = purge.tenant.len > 0 ? run(world, QUEUE_DO_PURGE_ONCE, topic, ADMIN, &purge, &reply)
                                        : run(world, QUEUE_DO_TENANT, topic, ADMIN, &change, &reply);
    assert_true(err == OK || err == ERR_NOT_FOUND);
    reply_close(&reply);
}

static void lose_a_row(struct world *world)
{
    const struct model_rows *rows = &world->replicas[0].rows;
    const struct model_row row = rows->list[below(&world->random, rows->len)];
    assert_int_equal(rows_del(&world->replicas[1].rows.rows, row.table, row.key), OK);
    assert_int_equal(rows_del(rows_of(world), row.table, arena_copy(&world->arenas[0], row.key)), OK);
    repair(world);
}

static void test_rows_stay_consistent_under_all_commands(void **state)
{
    (void)state;
    struct world *world = mem_alloc(sizeof *world);
    queue_world_open(world, test_seed(__func__), false);
    world->known = TENANTS_SINCE;
    for (int n = 0; n < test_runs(500); n++) {
        const int topic = (int)below(&world->random, TOPICS);
        if (n >= test_runs(150)) {
            world->known = TENANT_CONTROL_SINCE;
            treat_differently(world, topic);
        }
        step_random(world);
        if (chance(world, 3)) {
            publish_random(world, topic);
        } else if (chance(world, 10)) {
            struct tenant_limits limits = {.max_in_flight = (int64_t)below(&world->random, 3)};
            limits.rate_limit = (int64_t)below(&world->random, 4);
            limits.rate_window_ms = 100 + (int64_t)below(&world->random, 400);
            set_limits(world, topic, (int)below(&world->random, GROUPS), limits);
        } else if (chance(world, 40) && world->replicas[0].rows.len > 0) {
            lose_a_row(world);
        }
        check_rows(world);
    }
    queue_world_close(world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_a_receive_costs_the_same_with_any_number_of_tenants),
                                       cmocka_unit_test(test_a_new_group_does_not_read_a_backlog),
                                       cmocka_unit_test(test_a_peek_names_the_next_delivery),
                                       cmocka_unit_test(test_no_message_is_lost_with_another_row),
                                       cmocka_unit_test(test_the_alarm_finishes_the_purge_of_a_tenant),
                                       cmocka_unit_test(test_rows_stay_consistent_under_all_commands)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
