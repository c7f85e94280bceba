/* Chooses the next random step, and has the steps that concern all topics. */
#include "tests/queue_model/model.h"

/* ---- accounts ---- */

/* What is left names the account nowhere: neither its id nor its name. */
static void assert_forgotten(struct world *world, int user)
{
    const struct model_rows *rows = &world->replicas[0].rows;
    struct id id = user_id(user);
    const char name[] = {(char)0xdb, 0, 0, 0, 2, 'u', (char)('0' + user)}; /* as field_strings_add has it */
    for (size_t i = 0; i < rows->len; i++) {
        const struct model_row *row = &rows->list[i];
        if (row->table == TABLE_TOPIC || row->table == TABLE_TOPIC_USER) {
            assert_true(!bytes_start_with(row->key, id_bytes(&id)));
            assert_null(memmem(row->value.ptr, row->value.len, id.b, sizeof id.b));
            assert_null(memmem(row->value.ptr, row->value.len, name, sizeof name));
        }
    }
}

static void step_forget(struct world *world)
{
    int user = (int)below(&world->random, USERS);
    unsigned limit = 1 + (unsigned)below(&world->random, 3), erased = limit;
    while (erased == limit) {
        world->index++;
        for (int i = 0; i < 2; i++) {
            arena_reset(&world->arenas[i]);
            struct command_context ctx = {.rows = &world->replicas[i].rows.rows,
                                          .arena = &world->arenas[i],
                                          .partition = 1,
                                          .partitions = 1,
                                          .now_ms = world->now,
                                          .wall_ms = world->now + ahead,
                                          .order_ms = world->now,
                                          .version = world->index};
            assert_int_equal(queue_kind.forget(&ctx, user_id(user), limit, &erased), OK);
            assert_true(erased <= limit);
            buf_free(&ctx.touched);
        }
    }
    world->touched.len = 0;
    for (int t = 0; t < TOPICS; t++) {
        struct m_topic *topic = &world->topics[t];
        topic->publish[user] = topic->consume[user] = false;
        topic->payer = topic->owner == user || topic->payer == user ? -1 : topic->payer;
        topic->owner = topic->owner == user ? -1 : topic->owner;
    }
    assert_forgotten(world, user);
}

/* ---- repairing ---- */

static void assert_swept(struct world *world)
{
    const struct model_rows *rows = &world->replicas[0].rows;
    for (size_t i = 0; i < rows->len; i++) {
        const struct model_row *row = &rows->list[i];
        size_t at = row->table == TABLE_QUEUE_TIME ? 9 : 0;
        bool has = row->table == TABLE_QUEUE || row->table == TABLE_QUEUE_GROUP || row->table == TABLE_QUEUE_MESSAGE ||
                   row->table == TABLE_QUEUE_TIME;
        for (size_t d = 0; has && d < world->deleted_len; d++) {
            assert_true(key_read_u64(row->key.ptr + at) != world->deleted[d]);
        }
    }
    world->deleted_len = 0;
}

void repair(struct world *world)
{
    for (int i = 0; i < 2; i++) {
        assert_int_equal(queue_kind.repair(&world->replicas[i].rows.rows), OK);
    }
}

/* Where nothing is lost it changes nothing, but for times that were kept longer than they had to be. */
static void step_repair(struct world *world)
{
    repair(world);
    world->touched.len = 0;
    for (int t = 0; t < TOPICS; t++) {
        struct m_topic *topic = &world->topics[t];
        topic->retain_at = topic->messages_len == 0 ? 0 : topic->messages[0].available_at + topic->retention_ms;
        topic->swept = topic->aged = 0;
        for (size_t i = 0; i < topic->messages_len; i++) {
            topic->messages[i].woken = false;
        }
        for (int g = 0; g < GROUPS; g++) {
            for (size_t i = 0; i < topic->groups[g].places_len; i++) {
                topic->groups[g].places[i].alone = topic->groups[g].places[i].repeatable = false;
            }
            topic->groups[g].acks_len = 0;
        }
        for (size_t i = 0; i < topic->delayed_len; i++) {
            topic->delayed[i].publisher = (struct id){{0}};
        }
        topic->dedup_at = 0;
        for (size_t i = 0; i < topic->dedups_len; i++) {
            int64_t end = topic->dedups[i].at + topic->dedup_window_ms;
            topic->dedup_at = i == 0 || end < topic->dedup_at ? end : topic->dedup_at;
        }
    }
    assert_swept(world);
}

/* ---- time ---- */

/* Then a command that is cut short may let leases end, of which the model says that their messages are gone. */
static bool retention_is_due(struct world *world)
{
    struct queue_key from = {.len = 0};
    struct bytes key, value;
    while (rows_seek_ge(rows_of(world), TABLE_QUEUE_TIME, key_of(&from), &key, &value) == OK &&
           (int64_t)key_read_u64(key.ptr) <= world->now) {
        if (key.ptr[8] == TIME_RETAIN || key.ptr[8] >= TIME_EXPIRE) {
            return true;
        }
        from.len = 0;
        key_bytes_add(&from, key);
        key_bytes_add(&from, bytes_of((const uint8_t *)"", 1)); /* the next one */
    }
    return false;
}

static bool is_due(struct world *world, bool dates)
{
    return dates ? queue_next_date_due(rows_of(world)) <= world->now + ahead
                 : queue_next_due(rows_of(world)) <= world->now;
}

static void run_due_some(struct world *world, bool dates, bool woken[TOPICS])
{
    struct run_due_ask ask = {0};
    bool little = chance(world, 3) && !retention_is_due(world);
    FIELD_SET(run_due_ask_fields, &ask, struct run_due_ask, max,
              little ? 1 + (int64_t)below(&world->random, 5) : LIMIT_QUEUE_DUE_ALONE);
    FIELD_SET(run_due_ask_fields, &ask, struct run_due_ask, dates, dates);
    for (int times = 0; times == 0 || is_due(world, dates); times++) {
        struct reply reply = {0};
        assert_true(times < (little ? 5000 : 20));
        struct run_due_done done = {0};
        assert_int_equal(run(world, QUEUE_DO_RUN_DUE, -1, ADMIN, &ask, &reply), OK);
        for (int t = 0; t < TOPICS; t++) {
            woken[t] = woken[t] || is_touched(world, t);
        }
        assert_int_equal(field_unpack(run_due_done_fields, buf_bytes(&reply.body), &done), OK);
        assert_int_equal(done.more, is_due(world, dates));
        reply_close(&reply);
    }
    if (world->modelled) {
        m_run_due(world, dates);
        for (int t = 0; t < TOPICS; t++) {
            if (world->topics[t].shrinks) {
                m_shrink(&world->topics[t], world->now);
                world->seen_shrinks++;
            }
        }
    }
}

void step_run_due(struct world *world)
{
    bool woken[TOPICS] = {false};
    run_due_some(world, false, woken);
    run_due_some(world, true, woken);
    world->touched.len = 0;
    for (int t = 0; t < TOPICS; t++) {
        struct id id = topic_watch_id(bytes_str(topic_names_of[t]));
        buf_add(&world->touched, id.b, woken[t] ? sizeof id : 0);
    }
    assert_swept(world);
}

static void pass_time(struct world *world)
{
    static const uint64_t steps[] = {1, 1, 2, 3, 5, 10, 20, 60};
    uint64_t most = chance(world, 40) ? 2500 : steps[below(&world->random, ARRAY_LEN(steps))];
    world->now += (int64_t)below(&world->random, most);
    if (chance(world, 30)) { /* a clock was set: by a bit, or by years */
        ahead = chance(world, 2) ? ahead - 200 + (int64_t)below(&world->random, 400)
                                 : (int64_t)below(&world->random, 100000000000);
    }
}

/* By chance alone, all groups rarely finish the same message. */
static void finish_all(struct world *world, int t)
{
    for (int g = 0; g < GROUPS; g++) {
        struct queue_group_ask ask = {0};
        struct reply reply = {0};
        FIELD_SET(queue_group_ask_fields, &ask, struct queue_group_ask, group, bytes_str(group_names_of[g]));
        FIELD_SET(queue_group_ask_fields, &ask, struct queue_group_ask, verb, QUEUE_GROUP_SEEK_END);
        enum err err = run(world, QUEUE_DO_GROUP, t, ADMIN, &ask, &reply);
        assert_true(!world->modelled || err == m_group_op(world, &world->topics[t], g, &ask, ADMIN));
        reply_close(&reply);
    }
}

static void step_trim(struct world *world, int t)
{
    struct m_topic *topic = &world->topics[t];
    struct trim_step done = {0};
    struct reply reply = {0};
    int caller = some_caller(world);
    if (chance(world, 4)) {
        finish_all(world, t);
    }
    enum err err = run(world, QUEUE_DO_TRIM, t, caller, &done, &reply);
    if (world->modelled) {
        assert_int_equal(err, !topic->is ? ERR_NOT_FOUND : m_allows(topic, caller, USE_MANAGE) ? OK : ERR_FORBIDDEN);
    }
    if (world->modelled && err == OK) {
        uint64_t count = topic->messages_len, bytes = m_bytes(topic);
        topic->swept = 0;
        for (size_t at = 0; at < topic->messages_len && m_groups(topic) > 0;) {
            bool is_finished = true;
            for (int g = 0; g < GROUPS; g++) {
                is_finished = is_finished && m_claim(&topic->groups[g], topic->messages[at].number) == FREE;
            }
            at += !is_finished || !m_go(topic, &topic->messages[at], world->now);
        }
        assert_int_equal(field_unpack(trim_step_fields, buf_bytes(&reply.body), &done), OK);
        assert_int_equal(done.count, count - topic->messages_len);
        assert_int_equal(done.bytes, bytes - m_bytes(topic));
        world->seen_trims += done.count > 0;
    }
    reply_close(&reply);
}

void step_random(struct world *world)
{
    static bool before[TOPICS][GROUPS];
    int topic = (int)below(&world->random, TOPICS);
    known_in_step = world->known;
    pass_time(world);
    note_any(world, before);
    switch (below(&world->random, world->known >= 3 ? 47 : world->known >= 2 ? 43 : 40)) {
    case 43: step_trim(world, topic); break;
    case 44:
    case 45: step_control(world, topic); break;
    case 46: chance(world, 4) ? step_purge(world, topic) : step_cancel(world, topic); break;
    case 40: step_publish_once(world, topic); break;
    case 41:
    case 42: step_cancel(world, topic); break;
    case 0: step_put(world, topic); break;
    case 1: chance(world, 8) ? step_delete(world, topic) : step_put(world, topic); break;
    case 2:
    case 3: step_group(world, topic); break;
    case 4: chance(world, 10) ? step_forget(world) : step_dead(world, topic); break;
    case 5: chance(world, 6) ? step_repair(world) : step_dead(world, topic); break;
    case 6:
    case 7:
    case 8:
    case 9:
    case 10:
    case 11: step_run_due(world); break;
    default:
        switch (below(&world->random, 8)) {
        case 0:
        case 1: step_publish(world, topic); break;
        case 2:
        case 3: step_receive(world, topic); break;
        case 4: step_ack_receive(world, topic); break;
        case 5: step_job(world, topic); break;
        default: step_settle(world, topic); break;
        }
    }
    if (world->topics[topic].shrinks) {
        step_run_due(world);
    }
    compare(world, before);
}
