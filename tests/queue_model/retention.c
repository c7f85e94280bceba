/* Models which messages may go, and how a group finishes one. */
#include "tests/queue_model/model.h"

bool m_expired(const struct m_message *message, int64_t now)
{
    return message->expires_at > 0 && message->expires_at <= now;
}

enum m_claim m_claim(struct m_group *group, uint64_t number)
{
    const struct m_place *place = m_place(group, number);
    if (!group->is || number < group->start) {
        return FREE;
    }
    if (place == NULL) {
        return LOOSE;
    }
    if (place->where == DEAD || (place->redriven && place->where != DONE)) {
        return PERSON;
    }
    return place->where == DONE ? FREE : place->where == FLIGHT ? HELD : LOOSE;
}

static bool m_has_work(struct m_topic *topic, struct m_group *group)
{
    bool any = m_count(group, READY) + m_count(group, PARKED) + m_count(group, WAITING) > 0;
    for (size_t i = 0; i < topic->messages_len && !any; i++) {
        any = m_untaken(group, &topic->messages[i]);
    }
    return any;
}

static bool m_is_quiet(struct m_topic *topic, struct m_group *group, int64_t now)
{
    int64_t since = group->active_at + (group->control.rate_limit > 0 ? group->control.window_ms : 0);
    if (known_in_step >= 3 && group->paused_until > since) {
        since = group->paused_until;
    }
    return group->idle || (m_has_work(topic, group) && m_count(group, FLIGHT) == 0 && group->paused_until <= now &&
                           !group->control.is_paused && since + topic->idle_group_ms <= now);
}

static bool m_gives_way(struct m_topic *topic, const struct m_group *group, int64_t now)
{
    bool any = false;
    for (int g = 0; g < GROUPS; g++) {
        any = any || (topic->groups[g].is && !m_is_quiet(topic, &topic->groups[g], now));
    }
    return any && group->idle;
}

void m_is_active(struct m_topic *topic, struct m_group *group, int64_t now)
{
    topic->swept = group->idle ? 0 : topic->swept;
    group->idle = false;
    group->active_at = now;
}

static bool m_is_free(struct m_topic *topic, const struct m_message *message, int64_t now, bool *lost)
{
    bool old = message->number < topic->aged, expired = m_expired(message, now);
    bool room = message->number < topic->swept;
    *lost = false;
    for (int g = 0; g < GROUPS; g++) {
        struct m_group *group = &topic->groups[g];
        enum m_claim claim = m_claim(group, message->number);
        bool loose = claim == LOOSE && !old && !expired && !(room && m_gives_way(topic, group, now));
        if (claim == PERSON || (claim == HELD && !old) || loose) {
            return false;
        }
        *lost = *lost || (claim == LOOSE && !expired);
    }
    return true;
}

bool m_go(struct m_topic *topic, const struct m_message *message, int64_t now)
{
    uint64_t number = message->number;
    bool lost, expired = m_expired(message, now);
    if (!m_is_free(topic, message, now, &lost)) {
        return false;
    }
    if (topic->messages[0].number != number) {
        topic->holes = number + 1 > topic->holes ? number + 1 : topic->holes;
    }
    topic->dropped += lost;
    m_lose(topic, number, expired);
    return true;
}

void m_let_go(struct m_topic *topic, uint64_t number, int64_t now)
{
    const struct m_message *message = m_message(topic, number);
    if (message != NULL &&
        (!topic->retain_acked || number < topic->aged || number < topic->swept || m_expired(message, now))) {
        (void)m_go(topic, message, now);
    }
}

void m_look_anew(struct m_topic *topic, bool retention, int64_t now)
{
    bool any = topic->aged > 0 || (retention && topic->retain_at != 0);
    topic->aged = topic->swept = 0;
    topic->retain_at = any ? now : topic->retain_at;
}

void m_append(struct m_topic *topic, struct m_message message, int64_t now)
{
    assert_true(topic->messages_len < MESSAGES);
    message.number = topic->next++;
    message.id = message.id == 0 ? message.number : message.id;
    message.available_at = now;
    message.available_date = now + ahead;
    topic->messages[topic->messages_len++] = message;
    topic->slips += message.slip;
    topic->available++;
    topic->retain_at = topic->retain_at == 0 ? now + topic->retention_ms : topic->retain_at;
}

static uint64_t m_unfinished(struct m_topic *topic, struct m_group *group)
{
    uint64_t count = m_count(group, FLIGHT); /* also of what is gone */
    for (size_t i = 0; i < topic->messages_len; i++) {
        const struct m_place *place = m_place(group, topic->messages[i].number);
        count +=
            place == NULL ? topic->messages[i].number >= group->start : place->where != DONE && place->where != FLIGHT;
    }
    return count;
}

static bool m_may_reclaim(struct m_topic *topic, int64_t now)
{
    bool any = false;
    for (int g = 0; g < GROUPS; g++) {
        struct m_group *group = &topic->groups[g];
        any = any || group->is;
        if (group->is && m_unfinished(topic, group) >= topic->messages_len && !m_is_quiet(topic, group, now)) {
            return false;
        }
    }
    return any && topic->swept < topic->next;
}

uint64_t m_bytes(const struct m_topic *topic)
{
    uint64_t bytes = 0;
    for (size_t i = 0; i < topic->messages_len; i++) {
        bytes += topic->messages[i].size;
    }
    return bytes;
}

uint64_t m_excess_bytes(const struct m_topic *topic, uint64_t added)
{
    uint64_t bytes = m_bytes(topic) + added;
    for (size_t i = 0; i < topic->delayed_len; i++) {
        bytes += topic->delayed[i].is_sized ? topic->delayed[i].size : 0;
    }
    return topic->max_bytes > 0 && bytes > topic->max_bytes ? bytes - topic->max_bytes : 0;
}

bool m_is_over(const struct m_topic *topic)
{
    return topic->messages_len + topic->delayed_len > (uint64_t)topic->max_messages || m_excess_bytes(topic, 0) > 0;
}

void m_reclaim(struct m_topic *topic, uint64_t most, uint64_t bytes_max, int64_t now)
{
    bool quiet = false;
    for (int g = 0; g < GROUPS; g++) {
        struct m_group *group = &topic->groups[g];
        quiet = quiet || (group->is && !group->idle && m_is_quiet(topic, group, now));
    }
    if (quiet && topic->swept >= topic->next && topic->swept_at + topic->idle_group_ms / 8 <= now) {
        topic->swept = 0;
        topic->swept_at = now;
    }
    while ((most > 0 || m_bytes(topic) > bytes_max) && m_may_reclaim(topic, now)) {
        size_t at = 0;
        while (at < topic->messages_len && topic->messages[at].number < topic->swept) {
            at++;
        }
        if (at == topic->messages_len) {
            topic->swept = topic->next;
            break;
        }
        topic->swept = topic->messages[at].number + 1;
        for (int g = 0; g < GROUPS; g++) {
            struct m_group *group = &topic->groups[g];
            bool waited = topic->messages[at].available_at + topic->idle_group_ms <= now;
            group->idle = group->idle || (group->is && waited && m_is_quiet(topic, group, now) &&
                                          m_claim(group, topic->messages[at].number) == LOOSE);
        }
        most -= m_go(topic, &topic->messages[at], now) && most > 0;
    }
}

void m_shrink(struct m_topic *topic, int64_t now)
{
    if (!m_is_over(topic)) {
        m_reclaim(topic, LIMIT_RECLAIM_STEP, UINT64_MAX, now);
    }
    for (size_t before = SIZE_MAX; m_is_over(topic) && topic->messages_len < before;) {
        before = topic->messages_len;
        m_reclaim(topic, 1, UINT64_MAX, now);
        if (topic->messages_len == before && before > 0 && topic->drop_oldest) {
            m_drop(topic, topic->messages[0].number);
        }
    }
    topic->shrinks = false;
}

void m_bury(struct m_topic *topic, struct m_group *group, struct m_place *place, uint64_t order, int64_t now)
{
    struct job_stats stats = m_job_stats(group, place->number);
    if (m_message(topic, place->number) == NULL) {
        group->dropped++;
        m_forget_place(group, place);
    } else {
        place->where = DEAD;
        place->order = order;
        place->crashes = order != 0 ? 0 : place->crashes; /* its consumer has spoken */
        place->is_moving = group->control.moves_dead && order == 0;
        place->dead_until = place->is_moving ? now : now + topic->retention_ms;
        group->died++;
        stats.buries++;
        if (order != 0) {
            m_put_job_stats(topic, group, place->number, stats);
        }
    }
    m_free_keys(topic, group);
}

void m_requeue(struct m_topic *topic, struct m_group *group, struct m_place *place, int64_t now, int64_t delay_ms,
               enum job_event why, bool is_used_up)
{
    struct job_stats stats = m_job_stats(group, place->number);
    if (m_message(topic, place->number) == NULL || is_used_up) {
        m_bury(topic, group, place, 0, now);
        return;
    }
    if (!place->redriven && m_expired(m_message(topic, place->number), now)) {
        uint64_t number = place->number;
        place->where = DONE;
        group->expired++;
        m_free_keys(topic, group);
        m_let_go(topic, number, now);
        return;
    }
    place->where = delay_ms > 0 ? WAITING : READY;
    place->until = now + delay_ms;
    group->timeouts += why == JOB_EVENT_TIMEOUT;
    stats.timeouts += why == JOB_EVENT_TIMEOUT;
    stats.releases += why == JOB_EVENT_RELEASE;
    stats.delay_s = why == JOB_EVENT_RELEASE ? (uint32_t)(delay_ms / 1000) : stats.delay_s;
    if (why != JOB_EVENT_NOTHING) {
        m_put_job_stats(topic, group, place->number, stats);
    }
}

void m_retry(struct m_topic *topic, struct m_group *group, struct m_place *place, int64_t now, int64_t delay_ms,
             enum job_event why)
{
    place->crashes = why == JOB_EVENT_TIMEOUT ? place->crashes + 1 : 0;
    m_requeue(topic, group, place, now, delay_ms, why,
              topic->max_attempts > 0 && place->attempts >= topic->max_attempts);
}

void m_finish(struct m_topic *topic, struct m_group *group, struct m_place *place, int64_t now)
{
    uint64_t number = place->number;
    group->acked++;
    place->where = DONE;
    if (m_message(topic, number) == NULL) {
        m_forget_place(group, place);
    } else if (!topic->retain_acked) {
        m_erase_from_the_middle(topic, number);
    }
    m_free_keys(topic, group);
    m_let_go(topic, number, now);
}

struct m_group *m_new_group(struct m_topic *topic, int g, uint64_t start, int64_t now)
{
    struct m_group *group = &topic->groups[g];
    *group =
        (struct m_group){.is = true, .gid = ++topic->next_gid, .start = start, .created_at = now, .active_at = now};
    return group;
}
