/* Runs random commands against the queue's model (tests/queue_model/model.h), also while rows are lost.
 * SEED chooses the commands, STEPS says how many. */
#include "tests/queue_model/model.h"

static void lose_rows(struct world *world)
{
    struct model_rows *models[2] = {&world->replicas[0].rows, &world->replicas[1].rows};
    uint64_t most = chance(world, 10) ? 60 : 3;
    for (uint64_t n = 1 + below(&world->random, most); n > 0 && models[0]->len > 0; n--) {
        const struct model_row *row = &models[0]->list[below(&world->random, models[0]->len)];
        uint8_t table = row->table;
        struct buf key = {0};
        buf_add_bytes(&key, row->key);
        for (int i = 0; i < 2; i++) {
            assert_int_equal(rows_del(&models[i]->rows, table, buf_bytes(&key)), OK);
        }
        buf_free(&key);
    }
    repair(world);
    check_rows(world);
    compare_replicas(world);
}

static int steps_of(int usual)
{
    const char *given = getenv("STEPS");
    return given != NULL ? atoi(given) : test_runs(usual);
}

/* What a walk must have met to say anything. */
static bool has_met_all(const struct world *world)
{
    const uint64_t *results = world->results;
    bool met = world->seen_delivered > 100 && world->seen_parked > 100 && world->seen_expired > 10 &&
               world->seen_dead > 10 && world->seen_slips > 0 && world->seen_settled > 100 && world->seen_gone > 100 &&
               world->seen_pasts > 0 && world->seen_suspects > 0 && results[ERR_FORBIDDEN] > 10 &&
               results[ERR_TOPIC_FULL] > 10 && results[ERR_CONFLICT] > 0 && results[ERR_LIMIT_REACHED] > 0 &&
               results[ERR_BAD_REQUEST] > 10 && world->seen_ack_receives > 5;
    met = met && world->seen_repeated_acks > 5 && world->seen_backoffs > 0 && world->seen_dead_reasons > 0 &&
          world->seen_cancels > 0 && world->seen_replays > 0 && world->seen_transfers > 0 && world->seen_trims > 0 &&
          world->seen_shrinks > 0;
    met = met && world->seen_throttled[0] > 5 && world->seen_throttled[1] > 5 && world->seen_releases > 0 &&
          world->seen_moves > 0 && world->seen_results > 0 && world->seen_uniques > 0 && world->seen_purges > 0 &&
          world->seen_erasures > 0;
    for (size_t verb = JOB_DELETE; verb <= JOB_RESERVE; verb++) {
        met = met && world->seen_jobs[verb] > 0;
    }
    return met;
}

static void test_commands_agree_with_the_model(void **state)
{
    (void)state;
    struct world *world = mem_alloc(sizeof *world);
    queue_world_open(world, test_seed(__func__), true);
    int steps = steps_of(2000);
    for (int n = 0; n < steps; n++) {
        world->known = n < steps / 5 ? 1 : n < 2 * steps / 5 ? 2 : 3; /* the cluster is upgraded */
        step_random(world);
    }
    for (int n = 0; steps >= 2000 && !has_met_all(world); n++) { /* some of it depends on settings that come rarely */
        assert_true(n < 20 * steps);
        step_random(world);
    }
    queue_world_close(world);
}

static bool is_head_of_run(const struct model_row *row)
{
    return row->table == TABLE_QUEUE_GROUP && row->key.ptr[12] == ROW_PARKED && row->value.len > 0;
}

/* The model parks each message by itself: runs must make no difference. */
static void test_backlogs_of_keys_agree_with_the_model(void **state)
{
    (void)state;
    struct world *world = mem_alloc(sizeof *world);
    queue_world_open(world, test_seed(__func__), true);
    world->has_backlogs = true;
    for (int n = 0; n < steps_of(800) || world->seen_runs < 500; n++) {
        assert_true(n < steps_of(800) + 40000);
        step_random(world);
        for (size_t i = 0; i < world->replicas[0].rows.len; i++) {
            world->seen_runs += is_head_of_run(&world->replicas[0].rows.list[i]);
        }
    }
    queue_world_close(world);
}

/* The model has no rows: sharing them must make no difference. */
static void test_messages_that_share_rows_agree_with_the_model(void **state)
{
    (void)state;
    struct world *world = mem_alloc(sizeof *world);
    queue_world_open(world, test_seed(__func__), true);
    world->is_plain = true;
    size_t marks = 0;
    for (int n = 0; n < steps_of(800) || marks < 500; n++) {
        assert_true(n < steps_of(800) + 40000);
        world->known = n < 100 ? 2 : 3;
        step_random(world);
        assert_true(world->known >= 3 || count_message_rows(world, MESSAGE_ROW_RUN) == 0);
        marks += count_message_rows(world, MESSAGE_ROW_MARKS);
    }
    queue_world_close(world);
}

/* Nobody knows any more what is right; but nothing is torn. */
static void test_what_is_left_of_damaged_rows_goes_on(void **state)
{
    (void)state;
    struct world *world = mem_alloc(sizeof *world);
    queue_world_open(world, test_seed(__func__), false);
    int steps = steps_of(600);
    for (int n = 0; n < steps; n++) {
        world->has_backlogs = n > steps / 2;
        world->is_plain = n < steps / 4;
        step_random(world);
        if (chance(world, 30)) {
            lose_rows(world);
        }
    }
    queue_world_close(world);
}

/* A topic with something everywhere. The model knows what. */
static struct world *rich_world(uint64_t seed)
{
    static struct m_topic wish;
    struct world *world = mem_alloc(sizeof *world);
    queue_world_open(world, seed, true);
    random_settings(world, RICH, &wish);
    wish.visibility_ms = 500;
    wish.retention_ms = 3600000;
    wish.max_messages = 400;
    wish.retain_acked = chance(world, 2);
    put(world, RICH, 0, &wish);
    for (int n = 0; n < 60; n++) {
        world->now += (int64_t)below(&world->random, 30);
        switch (below(&world->random, 6)) {
        case 0:
        case 1: step_publish(world, RICH); break;
        case 2:
        case 3: step_receive(world, RICH); break;
        case 4: step_settle(world, RICH); break;
        default: step_run_due(world); break;
        }
    }
    world->modelled = false;
    return world;
}

/* Everything that a group can get; by number, which for what is delayed now is given on the way. */
static void drain(struct world *world, int g, bool delivered[IDS])
{
    /* Of a key one comes in a round; leases and delays are over after a few. */
    for (int round = 0, idle = 0; round < MESSAGES && idle < 10; round++) {
        struct buf receipts = {0};
        world->now += 500;
        step_run_due(world);
        redrive_all(world, g);
        receive_all(world, g, delivered, &receipts);
        idle = receipts.len > 0 ? 0 : idle + 1;
        ack_all(world, g, &receipts);
        buf_free(&receipts);
    }
}

/* `run` is what the row held, if it is a run. */
static bool names_number(const struct model_row *row, const struct message_run *run, uint64_t tid, uint32_t gid,
                         uint64_t number)
{
    struct queue_key message = queue_message_key(tid, number), dead = queue_group_key(tid, gid, ROW_DEAD);
    key_u64_add(&dead, number);
    return (row->table == TABLE_QUEUE_MESSAGE && bytes_eq(row->key, key_of(&message))) ||
           (number >= run->first && number < run->first + run->count) ||
           (row->table == TABLE_QUEUE_GROUP && bytes_eq(row->key, key_of(&dead)));
}

/* What was in the row follows from others: nothing is delivered once more. */
static bool is_known_elsewhere(const struct model_row *row)
{
    uint8_t type = row->table == TABLE_QUEUE_GROUP ? row->key.ptr[12] : 0;
    return type != ROW_GROUP && type != ROW_DELIVERY && type != ROW_PRIORITY_CURSOR;
}

/* True: there was such a row. */
static bool lose_and_drain(uint64_t seed, size_t at)
{
    struct world *world = rich_world(seed);
    struct m_topic *topic = &world->topics[RICH];
    struct buf key = {0};
    bool is = at < world->replicas[0].rows.len;
    world->alone = true;
    if (is) {
        struct model_row lost = world->replicas[0].rows.list[at];
        struct message_run shared;
        if (lost.table != TABLE_QUEUE_MESSAGE || message_run_read(lost.value, &shared) != OK) {
            shared = (struct message_run){0};
        }
        buf_add_bytes(&key, lost.key);
        lost.key = buf_bytes(&key);
        assert_int_equal(rows_del(rows_of(world), lost.table, lost.key), OK);
        assert_int_equal(queue_kind.repair(rows_of(world)), OK);
        check_rows(world);
        for (int g = 0; g < GROUPS && lost.table != TABLE_TOPIC; g++) {
            bool delivered[IDS] = {false};
            if (!topic->groups[g].is) {
                continue; /* of a topic with one group, another one would take that one's place */
            }
            drain(world, g, delivered);
            for (size_t i = 0; i < topic->messages_len; i++) {
                const struct m_message *message = &topic->messages[i];
                const struct m_place *place = m_place(&topic->groups[g], message->number);
                bool must = message->expires_at == 0 && (place == NULL || place->where != DONE) &&
                            !names_number(&lost, &shared, topic->tid, topic->groups[g].gid, message->number);
                assert_true(!must || delivered[message->number]);
                bool done = place != NULL && place->where == DONE;
                assert_true(!done || !is_known_elsewhere(&lost) || !delivered[message->number]);
            }
        }
        check_rows(world);
    }
    buf_free(&key);
    queue_world_close(world);
    return is;
}

static void test_no_message_is_lost_with_another_row(void **state)
{
    (void)state;
    uint64_t seed = test_seed(__func__);
    size_t every = getenv("STEPS") != NULL ? 1 : 29;
    for (size_t at = seed % every; lose_and_drain(seed, at); at += every) {
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_commands_agree_with_the_model),
                                       cmocka_unit_test(test_backlogs_of_keys_agree_with_the_model),
                                       cmocka_unit_test(test_messages_that_share_rows_agree_with_the_model),
                                       cmocka_unit_test(test_what_is_left_of_damaged_rows_goes_on),
                                       cmocka_unit_test(test_no_message_is_lost_with_another_row)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
