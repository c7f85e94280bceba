/* Models what is due: leases, delays and retention. */
#include "tests/queue_model/model.h"

struct m_event {
    int64_t at;
    enum queue_time type;
    uint64_t tid, a, b, c;
    struct m_topic *topic;
    struct m_group *group;
};

static bool m_is_before(const struct m_event *x, const struct m_event *y)
{
    const uint64_t xs[] = {(uint64_t)x->at, x->type, x->tid, x->a, x->b, x->c};
    const uint64_t ys[] = {(uint64_t)y->at, y->type, y->tid, y->a, y->b, y->c};
    for (size_t i = 0; i < ARRAY_LEN(xs); i++) {
        if (xs[i] != ys[i]) {
            return xs[i] < ys[i];
        }
    }
    return false;
}

static void m_consider(struct m_event *best, struct m_event event)
{
    if (event.at > 0 && (best->topic == NULL || m_is_before(&event, best))) {
        *best = event;
    }
}

static int64_t m_lease_end(const struct m_group *group, uint64_t smallest, uint64_t delivery)
{
    int64_t end = INT64_MAX;
    for (size_t i = 0; i < group->places_len; i++) {
        const struct m_place *place = &group->places[i];
        if (place->where == FLIGHT && place->delivery == delivery && place->smallest == smallest &&
            place->until < end) {
            end = place->until;
        }
    }
    return end;
}

static void m_group_events(struct m_topic *topic, struct m_group *group, struct m_event *best)
{
    struct m_event event = {.tid = topic->tid, .a = group->gid, .topic = topic, .group = group};
    for (size_t i = 0; i < group->places_len; i++) {
        const struct m_place *place = &group->places[i];
        if (place->where == FLIGHT) {
            event.at = m_lease_end(group, place->smallest, place->delivery);
            event.type = TIME_LEASE;
            event.b = place->smallest;
            event.c = place->delivery;
            m_consider(best, event);
        } else if (place->where == WAITING) {
            event.at = place->until;
            event.type = TIME_WAIT;
            event.b = place->number;
            event.c = 0;
            m_consider(best, event);
        } else if (place->where == DEAD) {
            event.at = place->dead_until;
            event.type = TIME_DEAD;
            event.b = place->number;
            event.c = 0;
            m_consider(best, event);
        }
    }
    event.at = group->paused_until;
    event.type = TIME_RESUME;
    event.b = event.c = 0;
    m_consider(best, event);
}

static struct m_event m_first_event(struct world *world, bool dates)
{
    struct m_event best = {0};
    for (int t = 0; t < TOPICS; t++) {
        struct m_topic *topic = &world->topics[t];
        struct m_event event = {.tid = topic->tid, .topic = topic};
        if (!topic->is) {
            continue;
        }
        for (int g = 0; g < GROUPS; g++) {
            if (topic->groups[g].is && !dates) {
                m_group_events(topic, &topic->groups[g], &best);
            }
        }
        for (size_t i = 0; i < topic->delayed_len; i++) {
            event.at = topic->delayed[i].available_at;
            event.type = TIME_DELAYED;
            event.a = topic->delayed[i].id;
            if (topic->delayed[i].dated == dates) {
                m_consider(&best, event);
            }
        }
        if (dates) {
            continue;
        }
        for (size_t i = 0; i < topic->messages_len; i++) {
            event.at = topic->messages[i].woken ? 0 : topic->messages[i].expires_at;
            event.type = TIME_EXPIRE;
            event.a = topic->messages[i].number;
            m_consider(&best, event);
        }
        event.a = 0;
        event.at = topic->retain_at;
        event.type = TIME_RETAIN;
        m_consider(&best, event);
        event.at = topic->dedup_at;
        event.type = TIME_DEDUP;
        m_consider(&best, event);
    }
    return best;
}

static void m_lease_ends(const struct m_event *event, int64_t now)
{
    struct m_group *group = event->group;
    for (bool again = true; again;) {
        again = false;
        for (size_t i = 0; i < group->places_len && !again; i++) {
            struct m_place *place = &group->places[i];
            if (place->where == FLIGHT && place->delivery == event->c && place->smallest == event->b &&
                place->until <= event->at) {
                if (event->topic->tolerate_hanging_jobs && place->consumer % 2 == 1 && place->crashes < 2) {
                    place->crashes = 0;
                }
                m_retry(event->topic, group, place, now, 0, JOB_EVENT_TIMEOUT);
                again = true;
            }
        }
    }
}

int64_t m_due(const struct m_message *delayed)
{
    return delayed->available_at - (delayed->dated ? ahead : 0);
}

struct m_message m_take_delayed(struct m_topic *topic, size_t at, int64_t now)
{
    struct m_message message = topic->delayed[at];
    memmove(&topic->delayed[at], &topic->delayed[at + 1], (topic->delayed_len - at - 1) * sizeof message);
    topic->delayed_len--;
    message.expires_at += message.dated && message.expires_at > 0 ? now - message.available_at : 0;
    message.available_at = m_due(&message);
    message.dated = false;
    return message;
}

static void m_delay_ends(const struct m_event *event, int64_t now)
{
    struct m_topic *topic = event->topic;
    for (size_t i = 0; i < topic->delayed_len; i++) {
        if (topic->delayed[i].id == event->a) {
            m_append(topic, m_take_delayed(topic, i, now), now);
            return;
        }
    }
}

static void m_retention_ends(struct m_topic *topic, int64_t now)
{
    topic->retain_at = 0;
    for (size_t i = 0; i < topic->messages_len && topic->retain_at == 0;) {
        uint64_t number = topic->messages[i].number;
        int64_t end = topic->messages[i].available_at + topic->retention_ms;
        bool person = false;
        for (int g = 0; g < GROUPS; g++) {
            person = person || m_claim(&topic->groups[g], number) == PERSON;
        }
        if (number < topic->aged) {
            i++;
        } else if (end > now) {
            topic->retain_at = end;
        } else if (person) {
            topic->aged = number + 1;
            i++;
        } else {
            topic->holes = i > 0 && number + 1 > topic->holes ? number + 1 : topic->holes;
            m_drop(topic, number);
        }
    }
}

static void m_time_to_live_ends(struct m_topic *topic, uint64_t number, int64_t now)
{
    m_message(topic, number)->woken = true;
    m_let_go(topic, number, now);
    for (int g = 0; g < GROUPS && m_message(topic, number) != NULL; g++) {
        struct m_group *group = &topic->groups[g];
        struct m_place *place = m_place(group, number);
        if (group->is && place != NULL && !place->redriven && (place->where == READY || place->where == WAITING)) {
            place->where = DONE;
            group->expired++;
            m_free_keys(topic, group);
        }
    }
}

static void m_burial_ends(struct m_topic *topic, struct m_group *group, uint64_t number, int64_t now)
{
    struct m_place *place = m_place(group, number);
    if (place->is_moving && (!group->control.moves_dead || group->control.mover != topic->owner)) {
        place->is_moving = false;
        place->dead_until += topic->retention_ms;
        return;
    }
    place->where = DONE;
    group->dropped += !place->is_moving;
    m_note(topic, group, number)->is_moved = place->is_moving;
    m_let_go(topic, number, now);
}

static void m_dedup_ends(struct m_topic *topic, int64_t now)
{
    size_t kept = 0;
    topic->dedup_at = 0;
    for (size_t i = 0; i < topic->dedups_len; i++) {
        int64_t end = topic->dedups[i].at + topic->dedup_window_ms;
        if (end > now) {
            topic->dedup_at = topic->dedup_at == 0 || end < topic->dedup_at ? end : topic->dedup_at;
            topic->dedups[kept++] = topic->dedups[i];
        }
    }
    topic->dedups_len = kept;
}

void m_run_due(struct world *world, bool dates)
{
    struct m_event event;
    while ((event = m_first_event(world, dates)).topic != NULL && event.at <= world->now + (dates ? ahead : 0)) {
        switch (event.type) {
        case TIME_LEASE: m_lease_ends(&event, world->now); break;
        case TIME_WAIT: m_place(event.group, event.b)->where = READY; break;
        case TIME_DELAYED: m_delay_ends(&event, world->now); break;
        case TIME_RETAIN: m_retention_ends(event.topic, world->now); break;
        case TIME_RESUME:
            event.group->paused_until = 0;
            if (world->known >= 3) {
                m_is_active(event.topic, event.group, world->now);
            }
            break;
        case TIME_DEDUP: m_dedup_ends(event.topic, world->now); break;
        case TIME_EXPIRE: m_time_to_live_ends(event.topic, event.a, world->now); break;
        case TIME_DEAD: m_burial_ends(event.topic, event.group, event.b, world->now); break;
        case TIME_ROOM:
        case TIME_RATE:
        case TIME_RECORDS:
        case TIME_PURGE:
        case TIME_MOVE:
        case TIME_RENEWAL:
        case TIME_CATCH_UP:
        case TIME_TENANT:
        case TIME_SPLIT:
        case TIME_SWEEP: fail();
        }
    }
}
