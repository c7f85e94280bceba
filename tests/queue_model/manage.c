/* Random changes of topics and groups, and their model. */
#include "actors/features.h"
#include "tests/queue_model/model.h"

void random_settings(struct world *world, int t, struct m_topic *out)
{
    static const int64_t retentions[] = {1000, 1000, 3000, 60000};
    out->visibility_ms = (int64_t)below(&world->random, 400);
    out->max_attempts = (int64_t)below(&world->random, 4);
    out->retention_ms = retentions[below(&world->random, ARRAY_LEN(retentions))];
    out->max_messages = 5 + (int64_t)below(&world->random, 60);
    out->dedup_window_ms = chance(world, 3) ? 0 : (int64_t)below(&world->random, 500);
    out->idle_group_ms = chance(world, 2) ? 1000 : 3600000;
    out->backoff_max_ms = world->known >= 2 && !chance(world, 3) ? 1 + (int64_t)below(&world->random, 150) : 0;
    out->backoff_ms = out->backoff_max_ms > 0 ? (int64_t)below(&world->random, 40) : 0;
    out->max_bytes = world->known >= 3 && chance(world, 3) ? 500 + below(&world->random, 5000) : 0;
    out->drop_oldest = chance(world, 2);
    out->jitter_percent = world->known >= 3 && chance(world, 2) ? (int64_t)below(&world->random, 101) : 0;
    out->retain_acked = t == 3 ? chance(world, 5) : !chance(world, 6);
    out->tolerate_hanging_jobs = world->known >= JOB_PROGRESS_SINCE && out->visibility_ms % 2 == 1;
    out->publish_all = chance(world, 6);
    out->consume_all = chance(world, 6);
    for (int n = 0; n < USERS; n++) {
        out->publish[n] = chance(world, 2);
        out->consume[n] = chance(world, 2);
    }
}

static void add_users(const bool users[USERS], bool all, struct buf *ids, struct buf *names)
{
    uint32_t count = all;
    for (int n = 0; n < USERS; n++) {
        count += users[n];
    }
    field_strings_begin(names, count);
    for (int n = 0; n < USERS; n++) {
        struct id id = user_id(n);
        const char name[] = {'u', (char)('0' + n), 0};
        if (all && n == 1) {
            field_strings_add(names, BYTES_LIT("*"));
        }
        if (users[n]) {
            buf_add_bytes(ids, id_bytes(&id));
            field_strings_add(names, bytes_str(name));
        }
    }
}

#define SETTING(member, value) FIELD_SET(topic_fields, &topic, struct topic, member, value)
static void pack_settings(const struct m_topic *wish, const char *name, int owner, struct buf *out)
{
    struct topic topic = {0};
    struct buf lists[4] = {0};
    add_users(wish->publish, wish->publish_all, &lists[0], &lists[1]);
    add_users(wish->consume, wish->consume_all, &lists[2], &lists[3]);
    SETTING(name, bytes_str(name));
    SETTING(visibility_ms, wish->visibility_ms);
    SETTING(max_attempts, wish->max_attempts);
    SETTING(retention_ms, wish->retention_ms);
    SETTING(max_messages, wish->max_messages);
    SETTING(overflow, wish->drop_oldest ? OVERFLOW_DROP_OLDEST : OVERFLOW_REJECT);
    SETTING(dedup_window_ms, wish->dedup_window_ms);
    SETTING(retain_acked, wish->retain_acked);
    SETTING(tolerate_hanging_jobs, wish->tolerate_hanging_jobs);
    SETTING(idle_group_ms, wish->idle_group_ms);
    SETTING(partitions, 1);
    SETTING(max_bytes, (int64_t)wish->max_bytes);
    SETTING(backoff_jitter_percent, wish->jitter_percent);
    SETTING(publish_ids, buf_bytes(&lists[0]));
    SETTING(publish, buf_bytes(&lists[1]));
    SETTING(consume_ids, buf_bytes(&lists[2]));
    SETTING(consume, buf_bytes(&lists[3]));
    SETTING(publish_all, wish->publish_all);
    SETTING(consume_all, wish->consume_all);
    if (wish->backoff_max_ms > 0) {
        SETTING(backoff_ms, wish->backoff_ms);
        SETTING(backoff_max_ms, wish->backoff_max_ms);
    }
    if (owner < USERS) {
        SETTING(owner, user_id(owner));
    }
    field_pack(out, topic_fields, &topic);
    for (size_t i = 0; i < ARRAY_LEN(lists); i++) {
        buf_free(&lists[i]);
    }
}

static enum err m_put(struct world *world, struct m_topic *topic, const struct m_topic *wish, int caller)
{
    if (!topic->is) {
        memset(topic, 0, sizeof *topic);
        topic->is = true;
        topic->tid = world->index;
        topic->ordinal = ++world->ordinals;
        topic->next = 1;
        topic->owner = topic->payer = caller < USERS ? caller : -1;
    } else if (!m_allows(topic, caller, USE_MANAGE)) {
        return ERR_FORBIDDEN;
    } else if (!wish->retain_acked && m_groups(topic) > 1) {
        return ERR_CONFLICT;
    } else if (topic->retention_ms != wish->retention_ms) {
        m_look_anew(topic, true, world->now);
    }
    topic->visibility_ms = wish->visibility_ms;
    topic->max_attempts = wish->max_attempts;
    topic->retention_ms = wish->retention_ms;
    topic->max_messages = wish->max_messages;
    topic->dedup_window_ms = wish->dedup_window_ms;
    topic->idle_group_ms = wish->idle_group_ms;
    if (wish->backoff_max_ms > 0) {
        topic->backoff_ms = wish->backoff_ms;
        topic->backoff_max_ms = wish->backoff_max_ms;
    }
    topic->max_bytes = wish->max_bytes;
    topic->jitter_percent = wish->jitter_percent;
    topic->shrinks = world->known >= 3 && m_is_over(topic);
    topic->drop_oldest = wish->drop_oldest;
    topic->retain_acked = wish->retain_acked;
    topic->tolerate_hanging_jobs = wish->tolerate_hanging_jobs;
    topic->publish_all = wish->publish_all;
    topic->consume_all = wish->consume_all;
    memcpy(topic->publish, wish->publish, sizeof topic->publish);
    memcpy(topic->consume, wish->consume, sizeof topic->consume);
    return OK;
}

/* heir: the topic passes to this user; NOBODY: it stays with its owner. */
static void put_for(struct world *world, int t, int caller, int heir, const struct m_topic *wish)
{
    struct buf packed = {0};
    struct put_topic in = {0};
    struct reply reply = {0};
    pack_settings(wish, topic_names_of[t], heir != NOBODY ? heir : caller, &packed);
    FIELD_SET(put_topic_fields, &in, struct put_topic, topic, buf_bytes(&packed));
    if (heir != NOBODY) {
        FIELD_SET(put_topic_fields, &in, struct put_topic, owner, user_id(heir));
    }
    enum err err = run(world, QUEUE_DO_PUT, t, caller, &in, &reply);
    if (world->modelled) {
        assert_int_equal(err, m_put(world, &world->topics[t], wish, caller));
    }
    if (err == OK && heir != NOBODY) {
        world->seen_transfers += world->topics[t].owner != heir;
        world->topics[t].owner = heir;
    }
    if (err == OK && heir != NOBODY && (world->known < 3 || caller == ADMIN)) {
        world->topics[t].payer = heir;
    } else if (err == OK && caller != ADMIN && world->topics[t].payer != heir) {
        world->topics[t].payer = caller;
    }
    reply_close(&reply);
    buf_free(&packed);
}

void put(struct world *world, int t, int caller, const struct m_topic *wish)
{
    put_for(world, t, caller, NOBODY, wish);
}

void step_put(struct world *world, int t)
{
    static struct m_topic wish;
    int caller = (int)below(&world->random, NOBODY);
    random_settings(world, t, &wish);
    put_for(world, t, caller, world->known >= 2 && chance(world, 4) ? (int)below(&world->random, USERS) : NOBODY,
            &wish);
}

void step_delete(struct world *world, int t)
{
    static const struct topic_deletion none;
    struct reply reply = {0};
    struct topic settings = {0};
    int caller = some_caller(world);
    bool was = topic_is(world, t, &settings);
    int64_t tid = settings.tid;
    enum err err = run(world, QUEUE_DO_DELETE, t, caller, &none, &reply);
    if (world->modelled) {
        struct m_topic *topic = &world->topics[t];
        bool may = m_allows(topic, caller, USE_MANAGE) || caller == topic->payer;
        assert_int_equal(err, !topic->is ? ERR_NOT_FOUND : !may ? ERR_FORBIDDEN : OK);
        topic->is = err == OK ? false : topic->is;
    }
    if (err == OK && was && world->deleted_len < ARRAY_LEN(world->deleted)) {
        world->deleted[world->deleted_len++] = (uint64_t)tid;
    }
    reply_close(&reply);
}

enum err m_group_op(struct world *world, struct m_topic *topic, int g, const struct queue_group_ask *ask, int caller)
{
    struct m_group *group = &topic->groups[g];
    uint64_t start = 0;
    if (!topic->is) {
        return ERR_NOT_FOUND;
    }
    if (!m_allows(topic, caller, ask->verb == QUEUE_GROUP_END ? USE_MANAGE : USE_CONSUME)) {
        return ERR_FORBIDDEN;
    }
    if (!group->is) {
        return ERR_NOT_FOUND;
    }
    switch ((enum queue_group_verb)ask->verb) {
    case QUEUE_GROUP_END:
        memset(group, 0, sizeof *group);
        m_look_anew(topic, false, world->now);
        return OK;
    case QUEUE_GROUP_PAUSE: group->paused_until = ask->at > world->now ? ask->at : 0; return OK;
    case QUEUE_GROUP_SEEK_END: start = topic->next; break;
    case QUEUE_GROUP_SEEK_START: break;
    case QUEUE_GROUP_SEEK_TIME:
        start = topic->next;
        for (size_t i = topic->messages_len; i-- > 0;) {
            start = topic->messages[i].available_date >= ask->at ? topic->messages[i].number : start;
        }
        if (!topic->retain_acked ||
            (topic->messages_len > 0 && start != topic->messages[0].number && start < topic->holes)) {
            return ERR_CONFLICT;
        }
        break;
    }
    m_look_anew(topic, false, world->now);
    struct m_control control = group->control;
    control.moves_dead = control.moves_dead && control.mover == topic->owner;
    m_new_group(topic, g, start, world->now)->control = control;
    return OK;
}

/* Dates were set back, so that a message before this date follows one that is not. */
static bool m_passed_twice(const struct m_topic *topic, int64_t date)
{
    for (size_t i = 1; i < topic->messages_len; i++) {
        if (topic->messages[i - 1].available_date >= date && topic->messages[i].available_date < date) {
            return true;
        }
    }
    return false;
}

void step_group(struct world *world, int t)
{
    struct queue_group_ask ask = {0};
    struct reply reply = {0};
    int caller = some_caller(world), g = (int)below(&world->random, GROUPS);
    static const uint8_t verbs[] = {QUEUE_GROUP_END,       QUEUE_GROUP_SEEK_START, QUEUE_GROUP_SEEK_END,
                                    QUEUE_GROUP_SEEK_TIME, QUEUE_GROUP_SEEK_TIME,  QUEUE_GROUP_PAUSE,
                                    QUEUE_GROUP_PAUSE};
    FIELD_SET(queue_group_ask_fields, &ask, struct queue_group_ask, group, bytes_str(group_names_of[g]));
    FIELD_SET(queue_group_ask_fields, &ask, struct queue_group_ask, verb,
              verbs[below(&world->random, ARRAY_LEN(verbs))]);
    FIELD_SET(queue_group_ask_fields, &ask, struct queue_group_ask, at,
              world->now + (int64_t)below(&world->random, 400) - (ask.verb == QUEUE_GROUP_PAUSE ? 50 : 350));
    ask.at += ask.verb == QUEUE_GROUP_SEEK_TIME ? ahead : 0;
    if (ask.verb == QUEUE_GROUP_SEEK_TIME && world->modelled && m_passed_twice(&world->topics[t], ask.at)) {
        ask.verb = QUEUE_GROUP_SEEK_START; /* more than one place would be right */
    }
    enum err err = run(world, QUEUE_DO_GROUP, t, caller, &ask, &reply);
    if (world->modelled) {
        assert_int_equal(err, m_group_op(world, &world->topics[t], g, &ask, caller));
    }
    reply_close(&reply);
}

#define CONTROL_HAS(member) FIELD_HAS(control_ask_fields, ask, struct control_ask, member)

static enum err m_control(struct world *world, struct m_topic *topic, int g, const struct control_ask *ask, int caller)
{
    struct m_group *group = &topic->groups[g];
    struct m_control *control = &group->control;
    bool moves = group->is && control->moves_dead && control->mover == topic->owner;
    bool redirects = CONTROL_HAS(dead_letter_topic) && moves != (ask->dead_letter_topic.len > 0);
    TRY(topic->is && redirects && !m_allows(topic, caller, USE_MANAGE) ? ERR_FORBIDDEN : OK);
    TRY(m_may_receive(topic, &(struct p_part){.caller = caller, .group = g, .whole = true}));
    if (!group->is) {
        (void)m_new_group(topic, g, ask->at_end ? topic->next : 0, world->now);
    }
    if (CONTROL_HAS(paused) && !ask->paused && (control->is_paused || group->paused_until != 0)) {
        m_is_active(topic, group, world->now);
    }
    control->is_paused = CONTROL_HAS(paused) ? ask->paused : control->is_paused;
    control->max_in_flight = CONTROL_HAS(max_in_flight) ? (uint64_t)ask->max_in_flight : control->max_in_flight;
    control->rate_limit = CONTROL_HAS(rate_limit) ? (uint64_t)ask->rate_limit : control->rate_limit;
    control->window_ms = ask->rate_window_ms;
    control->deliveries_len = control->rate_limit == 0 ? 0 : control->deliveries_len;
    if (CONTROL_HAS(paused_until)) {
        group->paused_until = ask->paused_until > world->now ? ask->paused_until : 0;
    }
    if (redirects) {
        control->moves_dead = !moves;
        control->mover = topic->owner;
    }
    return OK;
}

#define CONTROL(one_in, member, value)                                              \
    do {                                                                            \
        if (chance(world, one_in)) {                                                \
            FIELD_SET(control_ask_fields, &ask, struct control_ask, member, value); \
        }                                                                           \
    } while (0)

void step_control(struct world *world, int t)
{
    struct control_ask ask = {0};
    struct reply reply = {0};
    int caller = some_caller(world), g = (int)below(&world->random, GROUPS);
    CONTROL(1, group, bytes_str(group_names_of[g]));
    CONTROL(1, rate_window_ms, 100 + 450 * g);
    CONTROL(2, at_end, true);
    CONTROL(2, paused, chance(world, 4));
    CONTROL(6, paused_until, world->now - 50 + (int64_t)below(&world->random, 200));
    CONTROL(2, max_in_flight, chance(world, 3) ? 0 : (int64_t)below(&world->random, 8));
    CONTROL(2, rate_limit, chance(world, 3) ? 0 : (int64_t)below(&world->random, RATE_MAX + 1));
    CONTROL(2, dead_letter_topic, chance(world, 3) ? BYTES_LIT("") : BYTES_LIT("elsewhere"));
    enum err err = run(world, QUEUE_DO_CONTROL, t, caller, &ask, &reply);
    if (world->modelled) {
        assert_int_equal(err, m_control(world, &world->topics[t], g, &ask, caller));
    }
    reply_close(&reply);
}

static void m_purge(struct m_topic *topic, int64_t now)
{
    static const uint8_t digest[16] = {[15] = 2};
    topic->delayed_len = 0;
    while (topic->messages_len > 0) {
        m_lose(topic, topic->messages[0].number, false);
    }
    for (int g = 0; g < GROUPS; g++) {
        topic->groups[g].returned_len = 0;
    }
    for (size_t i = 0; i < topic->dedups_len; i++) {
        topic->dedups[i].is_cancelled = true;
    }
    if (topic->dedups_len > 0) {
        struct m_dedup *row = m_find_dedup(topic, digest);
        *(row != NULL ? row : &topic->dedups[topic->dedups_len++]) = (struct m_dedup){.digest[15] = 2, .at = now};
    }
}

void step_purge(struct world *world, int t)
{
    struct m_topic *topic = &world->topics[t];
    struct purge_step done = {0};
    struct reply reply = {0};
    int caller = some_caller(world);
    enum err err = run(world, QUEUE_DO_PURGE, t, caller, &done, &reply);
    if (world->modelled) {
        assert_int_equal(err, !topic->is ? ERR_NOT_FOUND : m_allows(topic, caller, USE_MANAGE) ? OK : ERR_FORBIDDEN);
    }
    if (world->modelled && err == OK) {
        assert_int_equal(field_unpack(purge_step_fields, buf_bytes(&reply.body), &done), OK);
        assert_int_equal(done.count, topic->messages_len + topic->delayed_len);
        assert_int_equal(done.end, 0);
        world->seen_purges += done.count > 0;
        m_purge(topic, world->now);
    }
    reply_close(&reply);
}
