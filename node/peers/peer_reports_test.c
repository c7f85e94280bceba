/* Checks the keys, ages and eviction of the tables of reports, and who may send a report. */
#include "node/peers/peer_reports.h"

#include <pthread.h>

#include "node/core/identity.h"
#include "node/peers/bodies.h"
#include "node/peers/runs.h"
#include "tests/support/test.h"

enum { FRESH_MS = 1500, THREADS = 4, UPDATES = 2000 };

struct world {
    struct clock clock;
    int64_t now_ms;
    struct node node;
};

struct message {
    struct fieldset set;
    int64_t value;
};
static const struct field message_fields[] = {FIELD_INT(1, message, value, 0, 9, FIELD_REQUIRED), FIELDS_END};

static bool is_of_this_start(struct node *node, const struct peer_table_entry *entry)
{
    return *(const int64_t *)entry->item == node->started_ms;
}

static const struct peer_report plain = {
    .type = 1, .fields = message_fields, .size = sizeof(int64_t), .fresh_ms = FRESH_MS};
static const struct peer_report lasting = {.type = 2, .size = sizeof(int64_t), .capacity = 3};
static const struct peer_report conditional = {.type = 3, .size = sizeof(int64_t), .is_current = is_of_this_start};
static const struct peer_report trusted = {.type = 4, .fields = message_fields, .needs_trust = true};
static const struct peer_report empty = {.type = UINT8_MAX, .fresh_ms = FRESH_MS};

static int64_t boot_ns(struct clock *clock)
{
    return container_of(clock, struct world, clock)->now_ms * 1000000;
}

/* The boot clock begins at 0, as on a machine that has just started. */
static int set_up(void **state)
{
    struct world *world = *state = mem_zalloc(sizeof *world);
    world->clock.boot_ns = boot_ns;
    world->node.clock = &world->clock;
    world->node.runs = runs_new();
    modules_create(&world->node, (struct module *[]){&peer_reports_module, NULL});
    return 0;
}

static int tear_down(void **state)
{
    struct world *world = *state;
    modules_destroy(&world->node);
    runs_free(world->node.runs);
    free(world);
    return 0;
}

static void put(struct world *world, const struct peer_report *report, struct peer_key key, int64_t value)
{
    peer_report_put(&world->node, report, key, &value);
}

/* Returns 0 if the key has no fresh item. */
static int64_t get(struct world *world, const struct peer_report *report, struct peer_key key)
{
    int64_t value = -1;
    const bool is_found = peer_report_get(&world->node, report, key, &value);
    assert_int_equal(is_found, value != 0);
    return value;
}

static void increment(struct world *world, uint64_t replica)
{
    int64_t *count = peer_table_update(peer_report_lock(&world->node, &plain), peer_key_of(replica), world->now_ms);
    ++*count;
    peer_report_unlock(&world->node, &plain);
}

static void test_a_report_expires_unless_it_is_repeated(void **state)
{
    struct world *world = *state;
    int64_t last;
    assert_int_equal(get(world, &plain, peer_key_of(0)), 0);
    assert_false(peer_report_get_last(&world->node, &plain, peer_key_of(1), &last));
    put(world, &plain, peer_key_of(1), 10);
    put(world, &plain, peer_key_of(2), 20);
    put(world, &lasting, peer_key_of(1), 30);
    world->now_ms += FRESH_MS - 1;
    assert_int_equal(get(world, &plain, peer_key_of(1)), 10);
    put(world, &plain, peer_key_of(2), 21);
    world->now_ms++;
    assert_int_equal(get(world, &plain, peer_key_of(1)), 0);
    assert_int_equal(get(world, &plain, peer_key_of(2)), 21);
    assert_int_equal(get(world, &lasting, peer_key_of(1)), 30);
    assert_true(peer_report_get_last(&world->node, &plain, peer_key_of(1), &last));
    assert_int_equal(last, 10);
}

static void test_each_part_of_a_key_counts_and_names_are_copied(void **state)
{
    struct world *world = *state;
    char name[] = "ab";
    put(world, &plain, peer_key_of(1), 1);
    put(world, &plain, (struct peer_key){.replica = 1, .partition = 1}, 2);
    put(world, &plain, (struct peer_key){.replica = 1, .name = bytes_str(name)}, 3);
    name[1] = '\0';
    put(world, &plain, (struct peer_key){.replica = 1, .name = bytes_str(name)}, 4);
    assert_int_equal(get(world, &plain, peer_key_of(1)), 1);
    assert_int_equal(get(world, &plain, (struct peer_key){.replica = 1, .partition = 1}), 2);
    assert_int_equal(get(world, &plain, (struct peer_key){.replica = 1, .name = BYTES_LIT("ab")}), 3);
    assert_int_equal(get(world, &plain, (struct peer_key){.replica = 1, .name = BYTES_LIT("a")}), 4);
}

static void test_a_full_table_evicts_the_entry_that_was_updated_longest_ago(void **state)
{
    struct world *world = *state;
    static const uint64_t order[] = {1, 2, 3, 1, 4};
    for (size_t i = 0; i < ARRAY_LEN(order); i++) {
        put(world, &lasting, peer_key_of(order[i]), ++world->now_ms);
    }
    assert_int_equal(get(world, &lasting, peer_key_of(1)), 4);
    assert_int_equal(get(world, &lasting, peer_key_of(2)), 0);
    assert_int_equal(get(world, &lasting, peer_key_of(3)), 3);
    assert_int_equal(get(world, &lasting, peer_key_of(4)), 5);
}

static void test_replaced_nodes_neither_fill_the_table_nor_pass_on_their_items(void **state)
{
    struct world *world = *state;
    uint64_t replicas[LIMIT_PEERS];
    for (uint64_t replica = 2; replica < (uint64_t)4 * LIMIT_PEERS; replica++) {
        world->now_ms++;
        increment(world, 1);
        increment(world, replica);
        assert_int_equal(get(world, &plain, peer_key_of(1)), replica - 1);
        assert_int_equal(get(world, &plain, peer_key_of(replica)), 1);
    }
    assert_int_equal(peer_report_list(&world->node, &plain, replicas), LIMIT_PEERS);
}

static void test_an_update_continues_from_a_stale_item(void **state)
{
    struct world *world = *state;
    increment(world, 1);
    world->now_ms += FRESH_MS;
    increment(world, 1);
    assert_int_equal(get(world, &plain, peer_key_of(1)), 2);
}

static void test_a_visit_skips_stale_entries(void **state)
{
    struct world *world = *state;
    uint64_t replicas[LIMIT_PEERS];
    assert_int_equal(peer_report_list(&world->node, &empty, replicas), 0);
    for (uint64_t replica = 1; replica <= 5; replica++) {
        put(world, &empty, peer_key_of(replica), 0);
    }
    world->now_ms += FRESH_MS;
    put(world, &empty, peer_key_of(4), 0);
    put(world, &empty, peer_key_of(2), 0);
    assert_int_equal(peer_report_list(&world->node, &empty, replicas), 2);
    assert_int_equal(replicas[0], 2);
    assert_int_equal(replicas[1], 4);
}

static void test_a_declared_condition_ends_a_report(void **state)
{
    struct world *world = *state;
    uint64_t replicas[LIMIT_PEERS];
    world->node.started_ms = 7;
    put(world, &conditional, peer_key_of(1), 7);
    assert_int_equal(get(world, &conditional, peer_key_of(1)), 7);
    world->node.started_ms = 8;
    assert_int_equal(get(world, &conditional, peer_key_of(1)), 0);
    assert_int_equal(peer_report_list(&world->node, &conditional, replicas), 0);
}

static bool accepts(struct world *world, const struct peer_report *report, const struct link_hello *from, int64_t value)
{
    struct buf body = {0};
    struct message message = {0};
    body_pack(&body, message_fields, &(struct message){.value = value});
    const bool is_accepted = peer_report_unpack(&world->node, report, from, buf_bytes(&body), &message);
    buf_free(&body);
    return is_accepted && message.value == value;
}

static void test_a_message_must_be_valid_and_trusted_if_so_declared(void **state)
{
    struct world *world = *state;
    struct link_hello known = {.run = 50};
    memset(known.node.b, 1, sizeof known.node.b);
    struct link_hello copy = known;
    copy.run = 51;
    runs_learn(world->node.runs, replica_of(known.node), known.run, 5, 0);
    assert_true(accepts(world, &trusted, &known, 9));
    assert_false(accepts(world, &trusted, &known, 10));
    assert_false(accepts(world, &trusted, &copy, 9));
    assert_true(accepts(world, &plain, &copy, 9));
}

static void *increment_often(void *world)
{
    for (uint64_t i = 0; i < UPDATES; i++) {
        increment(world, i % 2);
    }
    return NULL;
}

static void test_threads_lose_no_update(void **state)
{
    pthread_t threads[THREADS];
    for (size_t i = 0; i < THREADS; i++) {
        assert_int_equal(pthread_create(&threads[i], NULL, increment_often, *state), 0);
    }
    for (size_t i = 0; i < THREADS; i++) {
        assert_int_equal(pthread_join(threads[i], NULL), 0);
    }
    assert_int_equal(get(*state, &plain, peer_key_of(0)), THREADS * UPDATES / 2);
    assert_int_equal(get(*state, &plain, peer_key_of(1)), THREADS * UPDATES / 2);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_a_report_expires_unless_it_is_repeated),
        TEST(test_each_part_of_a_key_counts_and_names_are_copied),
        TEST(test_a_full_table_evicts_the_entry_that_was_updated_longest_ago),
        TEST(test_replaced_nodes_neither_fill_the_table_nor_pass_on_their_items),
        TEST(test_an_update_continues_from_a_stale_item),
        TEST(test_a_visit_skips_stale_entries),
        TEST(test_a_declared_condition_ends_a_report),
        TEST(test_a_message_must_be_valid_and_trusted_if_so_declared),
        TEST(test_threads_lose_no_update),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
