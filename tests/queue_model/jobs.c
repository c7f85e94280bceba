/* Random commands on beanstalkd jobs, and their model. */
#include "tests/queue_model/model.h"

/* What is to be done with one job. */
struct m_job {
    struct m_topic *topic;
    struct m_group *group;
    size_t delayed;            /* its place among those; delayed_len: it is none */
    struct m_message *message; /* NULL: delayed, or not there */
    struct m_place *place;     /* NULL: not taken */
};

static struct m_job m_find_job(struct m_topic *topic, struct m_group *group, uint64_t id)
{
    struct m_job job = {topic, group, 0, NULL, NULL};
    while (job.delayed < topic->delayed_len && topic->delayed[job.delayed].id != id) {
        job.delayed++;
    }
    struct m_message *message = m_message(topic, m_number_of(topic, id));
    if (job.delayed == topic->delayed_len && message != NULL && message->id == id && message->number >= group->start) {
        job.message = message;
        job.place = m_place(group, message->number);
    }
    return job;
}

static void m_hurry(struct m_topic *topic, struct m_group *group, uint64_t number, uint32_t delay_s)
{
    struct job_stats stats = m_job_stats(group, number);
    stats.kicks++;
    stats.delay_s = delay_s;
    m_put_job_stats(topic, group, number, stats);
}

static void m_kick_delayed(struct m_topic *topic, struct m_group *group, size_t at, int64_t now)
{
    struct m_message message = m_take_delayed(topic, at, now);
    m_append(topic, message, now);
    m_hurry(topic, group, topic->next - 1, (uint32_t)((message.available_at - message.published_at) / 1000));
}

static void m_kick_waiting(struct m_topic *topic, struct m_group *group, struct m_place *place)
{
    place->where = READY;
    m_hurry(topic, group, place->number, m_job_stats(group, place->number).delay_s);
}

static bool m_delete_job(struct m_job *job, int64_t now)
{
    struct m_topic *topic = job->topic;
    if (job->delayed < topic->delayed_len) {
        (void)m_take_delayed(topic, job->delayed, 0);
        return true;
    }
    if (job->message == NULL || ((job->place == NULL || job->place->where == PARKED) && topic->retain_acked) ||
        (job->place != NULL && (job->place->where == FLIGHT || job->place->where == DONE))) {
        return false;
    }
    uint64_t number = job->message->number;
    struct m_place *place = job->place != NULL ? job->place : m_new_place(job->group, DONE, job->message);
    job->group->acked += place->where != DEAD;
    place->where = DONE;
    if (!topic->retain_acked) {
        m_erase_from_the_middle(topic, number);
    }
    m_free_keys(topic, job->group);
    m_let_go(topic, number, now);
    return true;
}

static bool m_kick_job(struct m_job *job, int64_t now)
{
    if (job->delayed < job->topic->delayed_len) {
        m_kick_delayed(job->topic, job->group, job->delayed, now);
        return true;
    }
    if (job->place == NULL || (job->place->where != WAITING && job->place->where != DEAD)) {
        return false;
    }
    if (job->place->where == WAITING) {
        m_kick_waiting(job->topic, job->group, job->place);
    } else {
        m_settle_dead(job->topic, job->group, DEAD_REDRIVE, job->place, now);
    }
    return true;
}

/* Those that were buried, in that order, then the others by number. */
static struct m_place *m_first_buried(struct m_group *group)
{
    struct m_place *first = NULL;
    for (size_t i = 0; i < group->places_len; i++) {
        struct m_place *place = &group->places[i];
        bool before = place->where == DEAD && place->order != 0 &&
                      (first == NULL || place->order < first->order ||
                       (place->order == first->order && place->number < first->number));
        first = before ? place : first;
    }
    return first != NULL ? first : m_oldest_dead(group);
}

/* The soonest, of those at the same time what was released before what was put. */
static bool m_kick_soonest(struct m_topic *topic, struct m_group *group, int64_t now)
{
    struct m_place *waiting = NULL;
    size_t at = topic->delayed_len;
    for (size_t i = 0; i < group->places_len; i++) {
        struct m_place *place = &group->places[i];
        bool before = place->where == WAITING && (waiting == NULL || place->until < waiting->until ||
                                                  (place->until == waiting->until && place->number < waiting->number));
        waiting = before ? place : waiting;
    }
    for (size_t i = 0; i < topic->delayed_len; i++) {
        const struct m_message *message = &topic->delayed[i],
                               *best = at == topic->delayed_len ? NULL : &topic->delayed[at];
        bool before =
            best == NULL || m_due(message) < m_due(best) || (m_due(message) == m_due(best) && message->id < best->id);
        at = before ? i : at;
    }
    if (waiting != NULL && (at == topic->delayed_len || waiting->until <= m_due(&topic->delayed[at]))) {
        m_kick_waiting(topic, group, waiting);
        return true;
    }
    if (at < topic->delayed_len) {
        m_kick_delayed(topic, group, at, now);
        return true;
    }
    return false;
}

static int64_t m_kick_some(struct m_topic *topic, struct m_group *group, int64_t most, int64_t now)
{
    bool dead = m_count(group, DEAD) > 0;
    int64_t count = 0;
    for (; count < most; count++) {
        struct m_place *place = m_first_buried(group);
        if (dead && place != NULL) {
            m_settle_dead(topic, group, DEAD_REDRIVE, place, now);
        } else if (dead || !m_kick_soonest(topic, group, now)) {
            break;
        }
    }
    return count;
}

static bool m_is_out_of_order(const struct m_message *message)
{
    return message->id != message->number || message->priority != PRIORITY_DEFAULT;
}

/* It, and what stands before it in its line, is taken and ready, or parked. */
static void m_take_up_to(struct m_topic *topic, struct m_group *group, const struct m_message *target)
{
    for (size_t i = 0; i < topic->messages_len; i++) {
        const struct m_message *message = &topic->messages[i];
        bool line = m_is_out_of_order(message) == m_is_out_of_order(target) &&
                    (!m_is_out_of_order(message) || message->priority == target->priority);
        if (line && message->number <= target->number && m_untaken(group, message)) {
            bool waits = m_must_wait(topic, group, message);
            m_new_place(group, waits ? PARKED : READY, message);
            m_free_keys(topic, group);
        }
    }
}

static struct m_place *m_reserve_job(struct world *world, struct m_job *job, uint64_t id)
{
    struct m_topic *topic = job->topic;
    struct m_group *group = job->group;
    if (job->delayed < topic->delayed_len) {
        struct m_message delayed = m_take_delayed(topic, job->delayed, world->now);
        struct job_stats stats = {.delay_s = (uint32_t)((delayed.available_at - delayed.published_at) / 1000)};
        m_append(topic, delayed, world->now);
        m_put_job_stats(topic, group, topic->next - 1, stats);
        *job = m_find_job(topic, group, id);
    }
    const struct m_message message = *job->message;
    if (job->place == NULL) {
        m_take_up_to(topic, group, &message);
        job->place = m_place(group, message.number);
    }
    if (job->place->where == PARKED) {
        return NULL;
    }
    struct m_place taken = *job->place;
    m_forget_place(group, job->place);
    struct m_place *place = m_new_place(group, FLIGHT, &message);
    place->attempts = taken.attempts + 1;
    place->priority = taken.priority;
    place->crashes = taken.where == DEAD ? 0 : taken.crashes;
    place->redriven = taken.redriven || taken.where == DEAD;
    place->smallest = place->number;
    place->delivery = m_delivery_id(world, topic, 0);
    place->repeatable = world->known >= 2;
    if (taken.where == DEAD) {
        m_forget_reason(group, place->number);
    }
    place->until = world->now + (message.lease_s > 0 ? (int64_t)message.lease_s * 1000 : topic->visibility_ms);
    m_count_delivery(group, world->now);
    group->delivered++;
    group->redelivered += taken.attempts > 0;
    m_is_active(topic, group, world->now);
    return place;
}

static bool m_may_reserve(const struct m_job *job)
{
    const struct m_place *place = job->place;
    return job->delayed < job->topic->delayed_len ||
           (job->message != NULL && (place == NULL || place->where == READY || place->where == WAITING ||
                                     (place->where == DEAD && place->key == 0)));
}

static void compare_job(struct world *world, struct m_topic *topic, int g, const struct job_ask *ask,
                        const struct job_done *done)
{
    struct m_group *group = topic->groups[g].is ? &topic->groups[g] : m_new_group(topic, g, 0, world->now);
    struct m_job job = m_find_job(topic, group, (uint64_t)ask->message);
    int64_t count = 0;
    switch ((enum job_verb)ask->verb) {
    case JOB_DELETE: count = m_delete_job(&job, world->now); break;
    case JOB_KICK: count = m_kick_job(&job, world->now); break;
    case JOB_KICK_SOME: count = m_kick_some(topic, group, ask->max, world->now); break;
    case JOB_RESERVE: {
        count = m_may_reserve(&job) && m_room(group, world->now) > 0;
        const struct m_place *place = count > 0 ? m_reserve_job(world, &job, (uint64_t)ask->message) : NULL;
        assert_int_equal(done->id, place == NULL ? 0 : place->delivery);
        assert_true(place == NULL || ((uint64_t)done->smallest == place->number && done->gid == group->gid));
        break;
    }
    }
    assert_int_equal(done->count, count);
    world->seen_jobs[ask->verb] += (uint64_t)count;
}

static enum err m_may_job(const struct m_topic *topic, int caller, int g)
{
    struct p_part part = {.caller = caller, .group = g, .whole = true};
    return m_may_receive(topic, &part);
}

void step_job(struct world *world, int t)
{
    struct job_ask ask = {0};
    struct job_done done = {0};
    struct reply reply = {0};
    struct m_topic *topic = &world->topics[t];
    int caller = some_caller(world), g = (int)below(&world->random, GROUPS);
    uint64_t id = topic->next > 0 ? topic->next - below(&world->random, topic->next < 60 ? topic->next : 60) : 1;
    if (topic->delayed_len > 0 && chance(world, 3)) {
        id = topic->delayed[below(&world->random, topic->delayed_len)].id;
    }
    FIELD_SET(job_ask_fields, &ask, struct job_ask, group, bytes_str(group_names_of[g]));
    FIELD_SET(job_ask_fields, &ask, struct job_ask, verb, JOB_DELETE + (int64_t)below(&world->random, JOB_RESERVE));
    FIELD_SET(job_ask_fields, &ask, struct job_ask, message, (int64_t)id);
    FIELD_SET(job_ask_fields, &ask, struct job_ask, max, (int64_t)below(&world->random, 4));
    enum err err = run(world, QUEUE_DO_JOB, t, caller, &ask, &reply);
    if (err == OK) {
        assert_int_equal(field_unpack(job_done_fields, buf_bytes(&reply.body), &done), OK);
    }
    if (err == OK && done.id != 0) {
        keep_receipt(world, t, g,
                     (struct settle_one){.gid = (uint32_t)done.gid,
                                         .smallest = (uint64_t)done.smallest,
                                         .id = (uint64_t)done.id,
                                         .number = (uint64_t)done.smallest});
    }
    if (world->modelled) {
        assert_int_equal(err, m_may_job(topic, caller, g));
        if (err == OK) {
            compare_job(world, topic, g, &ask, &done);
        }
    }
    reply_close(&reply);
}
