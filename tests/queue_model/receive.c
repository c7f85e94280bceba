/* Random receives, and their model. */
#include "tests/queue_model/model.h"

/* The most urgent of those that are ready or were not taken. */
static const struct m_message *m_candidate(struct m_topic *topic, struct m_group *group)
{
    const struct m_message *best = NULL;
    uint32_t best_priority = 0;
    for (size_t i = 0; i < topic->messages_len; i++) {
        const struct m_message *message = &topic->messages[i];
        const struct m_place *place = m_place(group, message->number);
        uint32_t priority = place != NULL ? place->priority : message->priority;
        bool may = place != NULL ? place->where == READY : m_untaken(group, message);
        if (may && (best == NULL || priority < best_priority)) {
            best = message;
            best_priority = priority;
        }
    }
    return best;
}

/* What the contract says of keys, whatever the model does. */
static void m_assert_in_order(struct m_topic *topic, struct m_group *group, const struct m_place *taken)
{
    for (size_t i = 0; i < topic->messages_len && taken->key != 0; i++) {
        const struct m_message *other = &topic->messages[i];
        struct m_place *place = m_place(group, other->number);
        bool first_time = taken->attempts == 1;
        if (other->key == taken->key && other->number != taken->number && place != taken) {
            assert_true(place == NULL || (place->where != FLIGHT && place->where != WAITING));
            assert_true(place != NULL || other->number < group->start || other->number > taken->number || !first_time);
        }
    }
}

static bool m_is_suspect(const struct m_topic *topic, const struct m_place *place)
{
    return place != NULL && place->crashes > 0 &&
           (place->crashes > 1 || (topic->max_attempts > 0 && place->attempts + 1 >= topic->max_attempts));
}

static bool m_is_alone(const struct m_group *group, uint64_t consumer)
{
    bool alone = false;
    for (size_t i = 0; i < group->places_len; i++) {
        const struct m_place *place = &group->places[i];
        alone = alone || (consumer_is_counted(consumer) && place->where == FLIGHT && place->consumer == consumer &&
                          place->alone);
    }
    return alone;
}

static size_t m_pick(struct world *world, struct m_topic *topic, struct m_group *group, uint32_t max,
                     struct m_place *out[])
{
    const struct m_message *message;
    size_t len = 0, bytes = 0;
    uint64_t numbers[1024];
    bool suspect = false;
    while (len < max && !suspect && (message = m_candidate(topic, group)) != NULL) {
        struct m_place *place = m_place(group, message->number);
        uint64_t number = message->number;
        bool waits = place == NULL && m_must_wait(topic, group, message), redriven = place != NULL && place->redriven;
        if (waits) {
            m_new_place(group, PARKED, message);
        } else if (!redriven && m_expired(message, world->now)) {
            place = place != NULL ? place : m_new_place(group, READY, message);
            place->where = DONE;
            group->expired++;
            world->seen_expired++;
            m_free_keys(topic, group);
            m_let_go(topic, number, world->now);
        } else if (m_is_suspect(topic, place) && len > 0) {
            break;
        } else if (len > 0 && bytes + message->size > LIMIT_RECEIVE_BYTES) {
            break;
        } else {
            struct m_place taken = place != NULL ? *place : *m_new_place(group, READY, message);
            m_forget_place(group, m_place(group, message->number)); /* in the order in which they were taken */
            place = m_new_place(group, FLIGHT, message);
            place->attempts = taken.attempts + 1;
            place->priority = taken.priority;
            place->crashes = taken.crashes;
            place->redriven = taken.redriven;
            place->alone = suspect = m_is_suspect(topic, &taken);
            world->seen_suspects += suspect;
            m_count_delivery(group, world->now);
            group->delivered++;
            group->redelivered += taken.attempts > 0;
            bytes += message->size;
            numbers[len++] = message->number;
            m_assert_in_order(topic, group, place);
        }
        m_free_keys(topic, group);
    }
    for (size_t i = 0; i < len; i++) {
        out[i] = m_place(group, numbers[i]);
    }
    return len;
}

size_t m_groups(const struct m_topic *topic)
{
    size_t groups = 0;
    for (int g = 0; g < GROUPS; g++) {
        groups += topic->groups[g].is;
    }
    return groups;
}

void keep_receipt(struct world *world, int topic, int group, struct settle_one one)
{
    world->given[world->given_len++ % RECEIPTS] = (struct given){topic, group, one};
}

void read_delivery(struct world *world, int t, const struct received *received, struct delivery *out)
{
    struct topic topic;
    assert_true(topic_is(world, t, &topic));
    assert_int_equal(delivery_find(rows_of(world), &world->arenas[0], (uint64_t)topic.tid, received->gid,
                                   received->smallest, received->id, out),
                     OK);
}

void compare_received(struct world *world, struct m_topic *topic, int t, const struct p_part *part,
                      const struct received *received, unsigned *deliveries)
{
    struct m_group *group = &topic->groups[part->group];
    struct m_place *taken[1024];
    struct delivery delivery;
    group = group->is ? group : m_new_group(topic, part->group, 0, world->now);
    const uint64_t room = m_room(group, world->now);
    world->seen_throttled[room == m_rate_room(group, world->now)] += room < part->ask.max && !group->control.is_paused;
    if (group->paused_until > world->now || room == 0 || m_is_alone(group, part->ask.consumer)) {
        assert_int_equal(received->id, 0);
        return;
    }
    size_t len = m_pick(world, topic, group, room < part->ask.max ? (uint32_t)room : part->ask.max, taken);
    assert_int_equal(received->gid, group->gid);
    assert_int_equal(received->more, 0);
    if (len == 0) {
        assert_int_equal(received->id, 0);
        return;
    }
    int64_t visibility = part->ask.visibility_ms < 0 ? topic->visibility_ms : part->ask.visibility_ms;
    uint64_t smallest = UINT64_MAX;
    for (size_t i = 0; i < len; i++) {
        smallest = taken[i]->number < smallest ? taken[i]->number : smallest;
    }
    m_is_active(topic, group, world->now);
    assert_int_equal(received->id, m_delivery_id(world, topic, (*deliveries)++));
    assert_int_equal(received->smallest, smallest);
    read_delivery(world, t, received, &delivery);
    assert_int_equal(delivery.len, len);
    assert_int_equal(delivery.consumer, part->ask.consumer);
    for (size_t i = 0; i < len; i++) {
        const struct m_message *message = m_message(topic, taken[i]->number);
        bool own = part->ask.visibility_ms < 0 && message->lease_s > 0;
        taken[i]->until = world->now + (own ? (int64_t)message->lease_s * 1000 : visibility);
        taken[i]->smallest = smallest;
        taken[i]->delivery = received->id;
        taken[i]->repeatable = world->known >= 2;
        taken[i]->consumer = part->ask.consumer;
        assert_int_equal(delivery.entries[i].number, taken[i]->number);
        assert_int_equal(delivery.entries[i].attempts, taken[i]->attempts);
        assert_int_equal(delivery.entries[i].priority, taken[i]->priority);
        assert_int_equal(delivery.entries[i].deadline, taken[i]->until);
        assert_int_equal(delivery.entries[i].key_hash, taken[i]->key);
    }
    world->seen_delivered += len;
}

enum err m_may_receive(const struct m_topic *topic, const struct p_part *part)
{
    if (!part->whole) {
        return ERR_BAD_REQUEST;
    }
    if (!topic->is) {
        return ERR_NOT_FOUND;
    }
    if (!m_allows(topic, part->caller, USE_CONSUME)) {
        return ERR_FORBIDDEN;
    }
    return !topic->groups[part->group].is && !topic->retain_acked && m_groups(topic) > 0 ? ERR_LIMIT_REACHED : OK;
}

static void random_receive(struct world *world, struct p_part *part, struct buf *items)
{
    struct buf item = {0};
    struct caller caller = caller_of(part->caller);
    part->group = (int)below(&world->random, GROUPS);
    part->whole = !chance(world, 40);
    part->ask = (struct receive_ask){.max = (uint16_t)(1 + below(&world->random, chance(world, 5) ? 40 : 5)),
                                     .visibility_ms = (int64_t)below(&world->random, 600) - 200,
                                     .consumer = below(&world->random, 3)};
    part->ask.max = part->whole || chance(world, 2) ? part->ask.max : 0;
    const char *name = world->known >= 3 && chance(world, 4) ? topic_names_of[below(&world->random, TOPICS)] : "";
    part->ask.name_len = (uint16_t)strlen(name);
    buf_add(&item, &part->ask, sizeof part->ask);
    buf_add_str(&item, name);
    part->ask.consumer = part->ask.name_len > 0 ? consumer_label(bytes_str(name)) : part->ask.consumer;
    buf_add_str(&item, part->whole || part->ask.max == 0 ? group_names_of[part->group] : "two words");
    coalesced_add(items, &caller, buf_bytes(&item));
    buf_free(&item);
}

void keep_receipts(struct world *world, int topic, int group, const struct received *received)
{
    struct delivery delivery;
    if (received->id == 0) {
        return;
    }
    read_delivery(world, topic, received, &delivery);
    for (size_t i = 0; i < delivery.len; i++) {
        keep_receipt(world, topic, group,
                     (struct settle_one){.gid = received->gid,
                                         .smallest = received->smallest,
                                         .id = received->id,
                                         .number = delivery.entries[i].number});
    }
}

void step_receive(struct world *world, int topic)
{
    struct p_part parts[PARTS] = {0};
    struct buf items = {0};
    struct reply reply = {0};
    size_t len = 1 + below(&world->random, PARTS);
    unsigned deliveries = 0;
    enum err err;
    for (size_t i = 0; i < len; i++) {
        parts[i].caller = some_caller(world);
        random_receive(world, &parts[i], &items);
    }
    assert_int_equal(run_coalesced(world, QUEUE_DO_RECEIVE, topic, &items, &reply), OK);
    struct bytes rest = buf_bytes(&reply.body), part;
    for (size_t i = 0; i < len; i++) {
        struct received received;
        assert_true(coalesced_part(&rest, &err, &part));
        world->results[err]++;
        if (world->modelled) {
            assert_int_equal(err, m_may_receive(&world->topics[topic], &parts[i]));
        } else {
            allow(world, topic, err);
        }
        if (err != OK) {
            assert_int_equal(part.len, 0);
            continue;
        }
        assert_int_equal(part.len, sizeof received);
        memcpy(&received, part.ptr, sizeof received);
        if (world->modelled) {
            compare_received(world, &world->topics[topic], topic, &parts[i], &received, &deliveries);
        }
        keep_receipts(world, topic, parts[i].group, &received);
    }
    reply_close(&reply);
    buf_free(&items);
}
