/* Reads and changes the model's topics and groups. */
#include "tests/queue_model/model.h"

/* ---- the model: looking ---- */

struct m_message *m_message(struct m_topic *topic, uint64_t number)
{
    for (size_t i = 0; i < topic->messages_len; i++) {
        if (topic->messages[i].number == number) {
            return &topic->messages[i];
        }
    }
    return NULL;
}

struct m_place *m_place(struct m_group *group, uint64_t number)
{
    for (size_t i = 0; i < group->places_len; i++) {
        if (group->places[i].number == number) {
            return &group->places[i];
        }
    }
    return NULL;
}

uint64_t m_count(const struct m_group *group, enum m_where where)
{
    uint64_t count = 0;
    for (size_t i = 0; i < group->places_len; i++) {
        count += group->places[i].where == where;
    }
    return count;
}

bool m_untaken(struct m_group *group, const struct m_message *message)
{
    return message->number >= group->start && m_place(group, message->number) == NULL;
}

bool m_allows(const struct m_topic *topic, int caller, enum topic_use use)
{
    if (caller == ADMIN || caller == topic->owner) {
        return true;
    }
    if (caller == NOBODY || use == USE_MANAGE) {
        return false;
    }
    return use == USE_PUBLISH ? topic->publish_all || topic->publish[caller]
                              : topic->consume_all || topic->consume[caller];
}

bool m_has_holder(const struct m_group *group, uint64_t key)
{
    for (size_t i = 0; i < group->places_len; i++) {
        const struct m_place *place = &group->places[i];
        if (place->key == key && (place->where == READY || place->where == WAITING || place->where == FLIGHT)) {
            return true;
        }
    }
    return false;
}

/* An earlier one of its key was not taken: it has a less urgent priority. */
static bool m_earlier_untaken(struct m_topic *topic, struct m_group *group, const struct m_message *message)
{
    for (size_t i = 0; i < topic->messages_len; i++) {
        const struct m_message *other = &topic->messages[i];
        if (other->key == message->key && other->number < message->number && m_untaken(group, other)) {
            return true;
        }
    }
    return false;
}

bool m_must_wait(struct m_topic *topic, struct m_group *group, const struct m_message *message)
{
    if (message->key == 0) {
        return false;
    }
    for (size_t i = 0; i < group->places_len; i++) {
        const struct m_place *place = &group->places[i];
        if (place->key == message->key && place->where == PARKED && place->number < message->number) {
            return true;
        }
    }
    return m_has_holder(group, message->key) || m_earlier_untaken(topic, group, message);
}

static uint64_t m_flight_room(const struct m_group *group)
{
    uint64_t max = group->control.max_in_flight, flying = m_count(group, FLIGHT);
    return group->control.is_paused ? 0 : max == 0 ? UINT64_MAX : max > flying ? max - flying : 0;
}

uint64_t m_rate_room(const struct m_group *group, int64_t now)
{
    uint64_t max = group->control.rate_limit, used = 0;
    for (size_t i = 0; i < group->control.deliveries_len; i++) {
        used += group->control.deliveries[i].until > now;
    }
    return max == 0 ? UINT64_MAX : max > used ? max - used : 0;
}

uint64_t m_room(const struct m_group *group, int64_t now)
{
    return m_flight_room(group) < m_rate_room(group, now) ? m_flight_room(group) : m_rate_room(group, now);
}

void m_count_delivery(struct m_group *group, int64_t now)
{
    struct m_control *control = &group->control;
    size_t kept = 0, in_window = 1;
    assert_true(!control->is_paused);
    assert_true(control->max_in_flight == 0 || m_count(group, FLIGHT) <= control->max_in_flight);
    if (control->rate_limit == 0) {
        return;
    }
    const int64_t until = now + control->window_ms, step = (control->window_ms + 15) / 16;
    for (size_t i = 0; i < control->deliveries_len; i++) {
        struct m_delivery earlier = control->deliveries[i];
        in_window += earlier.at + control->window_ms > now;
        if (earlier.until > now) {
            earlier.until = earlier.until / step == until / step ? until : earlier.until;
            control->deliveries[kept++] = earlier;
        }
    }
    assert_true(in_window <= control->rate_limit && kept < RATE_MAX);
    control->deliveries[kept] = (struct m_delivery){now, until};
    control->deliveries_len = kept + 1;
}

struct m_note *m_note(struct m_topic *topic, const struct m_group *group, uint64_t number)
{
    struct m_message *message = m_message(topic, number);
    struct m_note *note = message == NULL ? NULL : &message->notes[group - topic->groups];
    if (note != NULL && note->gid != group->gid) {
        *note = (struct m_note){.gid = group->gid};
    }
    return note;
}

bool m_has_any(struct m_topic *topic, struct m_group *group)
{
    bool any = m_count(group, READY) > 0;
    for (size_t i = 0; i < topic->messages_len; i++) {
        any = any || m_untaken(group, &topic->messages[i]);
    }
    return any && group->paused_until == 0 && m_flight_room(group) > 0;
}

size_t m_priorities(const struct m_topic *topic)
{
    size_t priorities = 0;
    for (size_t i = 0; i < topic->messages_len; i++) {
        const struct m_message *message = &topic->messages[i];
        bool seen = message->id == message->number && message->priority == PRIORITY_DEFAULT;
        for (size_t j = 0; j < i && !seen; j++) {
            const struct m_message *other = &topic->messages[j];
            seen = other->priority == message->priority &&
                   (other->id != other->number || other->priority != PRIORITY_DEFAULT);
        }
        priorities += !seen;
    }
    return priorities;
}

/* ---- the model: moving ---- */

void m_forget_place(struct m_group *group, struct m_place *place)
{
    size_t at = (size_t)(place - group->places);
    memmove(place, place + 1, (group->places_len - at - 1) * sizeof *place);
    group->places_len--;
}

struct m_place *m_new_place(struct m_group *group, enum m_where where, const struct m_message *message)
{
    assert_true(group->places_len < PLACES);
    group->places[group->places_len] =
        (struct m_place){.where = where, .number = message->number, .key = message->key, .priority = message->priority};
    return &group->places[group->places_len++];
}

void m_free_keys(struct m_topic *topic, struct m_group *group)
{
    for (size_t i = 0; i < group->places_len; i++) {
        struct m_place *place = &group->places[i];
        bool first = place->where == PARKED && !m_has_holder(group, place->key);
        for (size_t j = 0; j < group->places_len && first; j++) {
            const struct m_place *other = &group->places[j];
            first = other->where != PARKED || other->key != place->key || other->number >= place->number;
        }
        if (first && !m_earlier_untaken(topic, group, m_message(topic, place->number))) {
            place->where = READY;
        }
    }
}

static void m_free_all_keys(struct m_topic *topic)
{
    for (int g = 0; g < GROUPS; g++) {
        if (topic->groups[g].is) {
            m_free_keys(topic, &topic->groups[g]);
        }
    }
}

struct job_stats m_job_stats(const struct m_group *group, uint64_t number)
{
    for (size_t i = 0; i < group->pasts_len; i++) {
        if (group->job_stats[i].number == number) {
            return group->job_stats[i].stats;
        }
    }
    return (struct job_stats){0};
}

static void m_forget_job_stats(struct m_group *group, uint64_t number)
{
    for (size_t i = 0; i < group->pasts_len; i++) {
        if (group->job_stats[i].number == number) {
            group->job_stats[i] = group->job_stats[--group->pasts_len];
            return;
        }
    }
}

void m_put_job_stats(struct m_topic *topic, struct m_group *group, uint64_t number, struct job_stats stats)
{
    if (m_message(topic, number)->lease_s > 0) {
        m_forget_job_stats(group, number);
        assert_true(group->pasts_len < PLACES);
        group->job_stats[group->pasts_len++] = (struct m_job_stats){number, stats};
    }
}

bool m_has_reason(const struct m_group *group, uint64_t number)
{
    for (size_t i = 0; i < group->reasons_len; i++) {
        if (group->reasons[i] == number) {
            return true;
        }
    }
    return false;
}

void m_forget_reason(struct m_group *group, uint64_t number)
{
    for (size_t i = 0; i < group->reasons_len; i++) {
        if (group->reasons[i] == number) {
            group->reasons[i] = group->reasons[--group->reasons_len];
            return;
        }
    }
}

uint64_t m_delivery_id(const struct world *world, const struct m_topic *topic, unsigned before)
{
    return world->index * LIMIT_DELIVERIES_EACH + (world->known >= 2 ? topic->ordinal % LIMIT_DELIVERIES_EACH : before);
}

static void m_erase(struct m_topic *topic, uint64_t number)
{
    struct m_message *message = m_message(topic, number);
    size_t at = (size_t)(message - topic->messages);
    memmove(message, message + 1, (topic->messages_len - at - 1) * sizeof *message);
    topic->messages_len--;
    for (int g = 0; g < GROUPS; g++) {
        struct m_place *place = m_place(&topic->groups[g], number);
        m_forget_job_stats(&topic->groups[g], number);
        if (place != NULL && place->where != FLIGHT) {
            assert_int_equal(place->where, DONE);
            m_forget_place(&topic->groups[g], place);
        }
    }
}

void m_erase_from_the_middle(struct m_topic *topic, uint64_t number)
{
    topic->holes = number + 1 > topic->holes ? number + 1 : topic->holes;
    m_erase(topic, number);
}

void m_lose(struct m_topic *topic, uint64_t number, bool expired)
{
    for (int g = 0; g < GROUPS; g++) {
        struct m_group *group = &topic->groups[g];
        struct m_place *place = m_place(group, number);
        uint64_t *lost = expired ? &group->expired : &group->dropped;
        if (!group->is) {
            continue;
        }
        if (place == NULL) {
            *lost += number >= group->start;
        } else if (place->where != FLIGHT) {
            *lost += place->where != DONE;
            place->where = DONE;
        }
    }
    m_erase(topic, number);
    m_free_all_keys(topic);
}

void m_drop(struct m_topic *topic, uint64_t number)
{
    topic->dropped++;
    m_lose(topic, number, false);
}
