/* Random redrives and purges of dead letters, and their model. */
#include "tests/queue_model/model.h"

void m_settle_dead(struct m_topic *topic, struct m_group *group, enum dead_verb verb, struct m_place *place,
                   int64_t now)
{
    uint64_t number = place->number;
    m_forget_reason(group, number);
    if (verb == DEAD_REDRIVE) {
        struct job_stats stats = m_job_stats(group, number);
        stats.kicks++;
        stats.reserves += place->attempts;
        m_put_job_stats(topic, group, number, stats);
        place->where = place->key != 0 && m_has_holder(group, place->key) ? PARKED : READY;
        place->attempts = 0;
        place->redriven = true;
        return;
    }
    place->where = DONE;
    if (!topic->retain_acked) {
        m_erase_from_the_middle(topic, number);
    }
    m_let_go(topic, number, now);
}

struct m_place *m_oldest_dead(struct m_group *group)
{
    struct m_place *oldest = NULL;
    for (size_t i = 0; i < group->places_len; i++) {
        struct m_place *place = &group->places[i];
        if (place->where == DEAD && (oldest == NULL || place->number < oldest->number)) {
            oldest = place;
        }
    }
    return oldest;
}

static struct m_place *m_dead_with_id(struct m_topic *topic, struct m_group *group, uint64_t id)
{
    for (size_t i = 0; i < group->places_len; i++) {
        struct m_place *place = &group->places[i];
        const struct m_message *message = m_message(topic, place->number);
        if (place->where == DEAD && message->id == id) {
            return place;
        }
    }
    return NULL;
}

uint64_t m_number_of(const struct m_topic *topic, uint64_t id)
{
    for (size_t i = 0; i < topic->messages_len; i++) {
        if (topic->messages[i].id == id) {
            return topic->messages[i].number;
        }
    }
    return id;
}

static int64_t m_dead(struct m_topic *topic, struct m_group *group, const struct dead_ask *ask, const uint64_t *ids,
                      int64_t now)
{
    struct m_place *place;
    int64_t count = 0;
    for (size_t i = 0; i < ask->ids.len / sizeof *ids; i++) {
        place = m_dead_with_id(topic, group, ids[i]);
        if (place != NULL) {
            m_settle_dead(topic, group, (enum dead_verb)ask->verb, place, now);
            count++;
        } else {
            count += m_forget_returned(group, m_number_of(topic, ids[i]));
        }
    }
    while (ask->ids.len == 0 && count < ask->max && (place = m_oldest_dead(group)) != NULL) {
        m_settle_dead(topic, group, (enum dead_verb)ask->verb, place, now);
        count++;
    }
    while (ask->ids.len == 0 && count < ask->max && group->returned_len > 0) {
        (void)m_forget_returned(group, group->returned[0]);
        count++;
    }
    return count;
}

static void compare_dead(struct m_topic *topic, int g, int caller, const struct dead_ask *ask, const uint64_t *ids,
                         enum err err, const struct reply *reply, int64_t now)
{
    struct dead_done done = {0};
    enum err expected = !topic->is                              ? ERR_NOT_FOUND
                        : !m_allows(topic, caller, USE_CONSUME) ? ERR_FORBIDDEN
                        : !topic->groups[g].is                  ? ERR_NOT_FOUND
                                                                : OK;
    assert_int_equal(err, expected);
    if (err == OK) {
        assert_int_equal(field_unpack(dead_done_fields, buf_bytes(&reply->body), &done), OK);
        assert_int_equal(done.count, m_dead(topic, &topic->groups[g], ask, ids, now));
        assert_int_equal(done.left, m_count(&topic->groups[g], DEAD) + topic->groups[g].returned_len);
    }
}

void step_dead(struct world *world, int t)
{
    struct dead_ask ask = {0};
    struct reply reply = {0};
    uint64_t ids[BATCH];
    struct m_topic *topic = &world->topics[t];
    int caller = some_caller(world), g = (int)below(&world->random, GROUPS);
    FIELD_SET(dead_ask_fields, &ask, struct dead_ask, group, bytes_str(group_names_of[g]));
    FIELD_SET(dead_ask_fields, &ask, struct dead_ask, verb, chance(world, 3) ? DEAD_PURGE : DEAD_REDRIVE);
    FIELD_SET(dead_ask_fields, &ask, struct dead_ask, max, 1 + (int64_t)below(&world->random, 5));
    if (chance(world, 2)) {
        size_t len = 1 + below(&world->random, BATCH);
        for (size_t i = 0; i < len; i++) {
            size_t at = topic->messages_len > 0 ? below(&world->random, topic->messages_len) : 0;
            ids[i] = at < topic->messages_len ? topic->messages[at].id : below(&world->random, 200);
        }
        FIELD_SET(dead_ask_fields, &ask, struct dead_ask, ids, bytes_of(ids, len * sizeof *ids));
    }
    enum err err = run(world, QUEUE_DO_DEAD, t, caller, &ask, &reply);
    if (world->modelled) {
        compare_dead(topic, g, caller, &ask, ids, err, &reply, world->now);
    }
    reply_close(&reply);
}
