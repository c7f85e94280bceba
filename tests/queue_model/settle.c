/* Random acknowledgements and nacks, and their model. */
#include "tests/queue_model/model.h"

/* Mostly of the topic and group at hand, and whatever was ever given out; sometimes one that never was. */
static struct settle_one random_receipt(struct world *world, int topic, int group)
{
    struct settle_one one = {.gid = 1, .smallest = 1, .id = LIMIT_DELIVERIES_EACH, .number = 1};
    size_t all = world->given_len < RECEIPTS ? world->given_len : RECEIPTS;
    for (int tries = 0; tries < 40 && all > 0; tries++) {
        size_t back = below(&world->random, chance(world, 8) || all < 40 ? all : 40);
        const struct given *given = &world->given[(world->given_len - 1 - back) % RECEIPTS];
        one = given->one;
        if ((given->topic == topic && given->group == group) || chance(world, 20)) {
            break;
        }
    }
    if (chance(world, 15)) {
        one.reserved = 1; /* forged */
        switch (below(&world->random, 4)) {
        case 0: one.number += below(&world->random, 3); break;
        case 1: one.id ^= 1; break;
        case 2: one.gid ^= 1; break;
        default: one.smallest += 1; break;
        }
    }
    return one;
}

/* With `receive`, an item of DO_ACK_RECEIVE. */
static void random_settle(struct world *world, int topic, const struct receive_ask *receive, struct p_part *part,
                          struct buf *items)
{
    struct buf item = {0};
    struct caller caller = caller_of(part->caller);
    static const uint32_t verbs[] = {SETTLE_ACK,  SETTLE_ACK,    SETTLE_ACK,  SETTLE_NACK,
                                     SETTLE_NACK, SETTLE_EXTEND, SETTLE_BURY, SETTLE_RETURN};
    part->group = (int)below(&world->random, GROUPS);
    part->whole = !chance(world, 40);
    part->settle =
        (struct settle_ask){.verb = verbs[below(&world->random, ARRAY_LEN(verbs))],
                            .name_len = (uint32_t)strlen(group_names_of[part->group]),
                            .ms = chance(world, 2) ? -(int64_t)chance(world, 2) : (int64_t)below(&world->random, 150),
                            .priority = chance(world, 3) ? (int64_t)below(&world->random, 3000) : -1};
    if (world->known >= 3 && chance(world, 5)) {
        part->settle.verb = chance(world, 2) ? SETTLE_RELEASE : SETTLE_FAIL;
    }
    if (receive != NULL) {
        part->settle.verb = chance(world, 10) ? part->settle.verb : SETTLE_ACK;
        buf_add(&item, receive, sizeof *receive);
    }
    buf_add(&item, &part->settle, sizeof part->settle);
    buf_add_str(&item, group_names_of[part->group]);
    part->len = 1 + below(&world->random, BATCH);
    for (size_t i = 0; i < part->len; i++) {
        static const uint32_t targets[] = {0, 1, ROUTING_SLIP_NOWHERE, 2 /* there is no such partition */};
        struct settle_one *one = &part->ones[i];
        *one = i > 0 && chance(world, 10) ? part->ones[i - 1] : random_receipt(world, topic, part->group);
        one->target = targets[below(&world->random, ARRAY_LEN(targets))];
        one->image_len = chance(world, 3) ? 0 : (uint32_t)world->image.len;
        const uint64_t note = world->index + 1;
        bool takes_note = world->known >= 3 && (part->settle.verb == SETTLE_ACK || part->settle.verb == SETTLE_EXTEND);
        one->note_len = takes_note && chance(world, 3) ? sizeof note : 0;
        struct settle_one sent = *one;
        sent.image_len += one->note_len;
        buf_add(&item, &sent, sizeof sent);
        buf_add(&item, &note, one->note_len);
        buf_add(&item, world->image.ptr, one->image_len);
    }
    item.len -= !part->whole;
    coalesced_add(items, &caller, buf_bytes(&item));
    buf_free(&item);
}

bool m_forget_returned(struct m_group *group, uint64_t number)
{
    for (size_t i = 0; i < group->returned_len; i++) {
        if (group->returned[i] == number) {
            memmove(&group->returned[i], &group->returned[i + 1], (group->returned_len - i - 1) * sizeof number);
            group->returned_len--;
            return true;
        }
    }
    return false;
}

static void m_return(struct m_group *group, uint64_t number)
{
    size_t at = group->returned_len;
    assert_true(at < PLACES && !m_forget_returned(group, number));
    for (; at > 0 && group->returned[at - 1] > number; at--) {
        group->returned[at] = group->returned[at - 1];
    }
    group->returned[at] = number;
    group->returned_len++;
    group->died++;
}

/* True: it is not said where it goes. */
static bool m_go_on(struct m_topic *topic, struct m_group *group, const struct settle_one *one)
{
    const struct m_message *message = m_message(topic, one->number);
    if (message == NULL || !message->slip) {
        return false;
    }
    if (one->target == 0 || one->image_len == 0) {
        return true;
    }
    if (one->target != 1) {
        m_return(group, one->number);
    }
    return false;
}

enum { GONE_OR_OK = 255 }; /* a forged receipt may pass for one that was acknowledged; it changes nothing */

static uint8_t m_ack_again(struct world *world, const struct m_group *group, const struct settle_one *one)
{
    for (size_t i = 0; group->is && i < group->acks_len; i++) {
        const struct settle_one *ack = &group->acks[i];
        if (ack->gid == one->gid && ack->id == one->id && ack->number == one->number) {
            world->seen_repeated_acks++;
            return SETTLED_OK;
        }
    }
    return one->reserved != 0 && world->known >= 2 ? GONE_OR_OK : SETTLED_GONE;
}

static void m_nack(struct world *world, struct m_topic *topic, struct m_group *group, struct m_place *place,
                   int64_t delay_ms, bool has_reason)
{
    if (world->known >= 2 && has_reason && !m_has_reason(group, place->number)) {
        assert_true(group->reasons_len < PLACES);
        group->reasons[group->reasons_len++] = place->number;
    }
    if (delay_ms < 0 && topic->backoff_ms > 0) {
        delay_ms = topic->backoff_ms << (place->attempts < 20 ? place->attempts - 1 : 20);
        delay_ms = delay_ms < topic->backoff_max_ms ? delay_ms : topic->backoff_max_ms;
        world->seen_backoffs++;
        const int64_t whole = delay_ms;
        delay_ms =
            topic_jitter_ms(&(struct topic){.backoff_jitter_percent = topic->jitter_percent}, whole, 0, place->number);
        assert_true(delay_ms <= whole && 100 * (whole - delay_ms) <= whole * topic->jitter_percent);
    }
    m_retry(topic, group, place, world->now, delay_ms, JOB_EVENT_RELEASE);
}

static void assert_settled(uint8_t result, uint8_t expected)
{
    assert_int_equal(result, expected != GONE_OR_OK ? expected : result == SETTLED_OK ? SETTLED_OK : SETTLED_GONE);
}

static uint8_t m_settle_one(struct world *world, struct m_topic *topic, struct m_group *group,
                            const struct settle_ask *ask, const struct settle_one *one)
{
    int64_t now = world->now;
    struct m_place *place = group->is && group->gid == one->gid ? m_place(group, one->number) : NULL;
    if (place == NULL || place->where != FLIGHT || place->delivery != one->id || place->smallest != one->smallest) {
        return ask->verb == SETTLE_ACK ? m_ack_again(world, group, one) : SETTLED_GONE;
    }
    if (ask->verb == SETTLE_ACK && m_go_on(topic, group, one)) {
        return SETTLED_SLIP;
    }
    m_is_active(topic, group, now);
    struct m_note *note = m_note(topic, group, one->number);
    if (note != NULL && one->note_len > 0) {
        *(ask->verb == SETTLE_ACK ? &note->result : &note->progress) = world->index;
    }
    if (ask->verb == SETTLE_EXTEND) {
        place->until = now + (ask->ms < 0 ? topic->visibility_ms : ask->ms);
        return SETTLED_OK;
    }
    place->priority = ask->priority >= 0 ? (uint32_t)ask->priority : place->priority;
    if (ask->verb == SETTLE_ACK && place->repeatable) {
        assert_true(group->acks_len < PLACES);
        group->acks[group->acks_len++] = *one;
    }
    switch ((enum settle_verb)ask->verb) {
    case SETTLE_NACK: m_nack(world, topic, group, place, ask->ms, one->image_len > 0); break;
    case SETTLE_RETURN: m_retry(topic, group, place, now, 0, JOB_EVENT_NOTHING); break;
    case SETTLE_RELEASE:
        place->attempts--;
        world->seen_releases++;
        m_requeue(topic, group, place, now, ask->ms, JOB_EVENT_NOTHING, false);
        break;
    case SETTLE_FAIL:
        if (one->image_len > 0 && !m_has_reason(group, place->number)) {
            group->reasons[group->reasons_len++] = place->number;
        }
        place->crashes = 0;
        m_bury(topic, group, place, 0, now);
        break;
    case SETTLE_BURY: m_bury(topic, group, place, world->index, now); break;
    case SETTLE_ACK:
    case SETTLE_EXTEND: m_finish(topic, group, place, now); break;
    case SETTLE_TENANT_BACKOFF:
    case SETTLE_EXTEND_LATE:
    case SETTLE_ACK_LATE: fail();
    }
    return SETTLED_OK;
}

static enum err m_settle(struct world *world, struct m_topic *topic, const struct p_part *part, uint8_t out[BATCH])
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
    for (size_t i = 0; i < part->len; i++) {
        out[i] = m_settle_one(world, topic, &topic->groups[part->group], &part->settle, &part->ones[i]);
    }
    return OK;
}

void step_settle(struct world *world, int topic)
{
    struct p_part parts[PARTS] = {0};
    struct buf items = {0};
    struct reply reply = {0};
    size_t len = 1 + below(&world->random, PARTS);
    enum err err;
    for (size_t i = 0; i < len; i++) {
        parts[i].caller = some_caller(world);
        random_settle(world, topic, NULL, &parts[i], &items);
    }
    assert_int_equal(run_coalesced(world, QUEUE_DO_SETTLE, topic, &items, &reply), OK);
    struct bytes rest = buf_bytes(&reply.body), part;
    for (size_t i = 0; i < len; i++) {
        uint8_t results[BATCH] = {0};
        assert_true(coalesced_part(&rest, &err, &part));
        world->results[err]++;
        if (!world->modelled) {
            allow(world, topic, err);
            continue;
        }
        assert_int_equal(err, m_settle(world, &world->topics[topic], &parts[i], results));
        assert_int_equal(part.len, err == OK ? parts[i].len : 0);
        for (size_t n = 0; n < part.len; n++) {
            assert_settled(part.ptr[n], results[n]);
            world->seen_settled += results[n] == SETTLED_OK;
            world->seen_gone += results[n] == SETTLED_GONE;
            world->seen_slips += results[n] == SETTLED_SLIP;
        }
    }
    reply_close(&reply);
    buf_free(&items);
}

static void compare_ack_receive(struct world *world, int t, const struct p_part *part, struct bytes results,
                                const struct received *received)
{
    struct m_topic *topic = &world->topics[t];
    uint8_t expected[BATCH] = {0};
    unsigned deliveries = 0;
    assert_int_equal(m_settle(world, topic, part, expected), OK);
    for (size_t i = 0; i < results.len; i++) {
        assert_settled(results.ptr[i], expected[i]);
    }
    if (memchr(expected, SETTLED_SLIP, results.len) != NULL) {
        assert_int_equal(received->id, 0);
        return;
    }
    compare_received(world, topic, t, part, received, &deliveries);
    world->seen_ack_receives += received->id != 0 && memchr(expected, SETTLED_OK, results.len) != NULL;
}

void step_ack_receive(struct world *world, int topic)
{
    struct p_part part = {.caller = some_caller(world)};
    struct buf items = {0};
    struct reply reply = {0};
    struct received received;
    enum err err;
    part.ask.max = (uint16_t)below(&world->random, 12);
    part.ask.visibility_ms = (int64_t)below(&world->random, 600) - 200;
    random_settle(world, topic, &part.ask, &part, &items);
    part.whole = part.whole && part.ask.max > 0 && part.settle.verb == SETTLE_ACK;
    assert_int_equal(run_coalesced(world, QUEUE_DO_ACK_RECEIVE, topic, &items, &reply), OK);
    struct bytes rest = buf_bytes(&reply.body), answer;
    assert_true(coalesced_part(&rest, &err, &answer));
    if (world->modelled) {
        assert_int_equal(err, m_may_receive(&world->topics[topic], &part));
    } else {
        allow(world, topic, err);
    }
    assert_int_equal(answer.len, err == OK ? part.len + sizeof received : 0);
    if (err == OK) {
        memcpy(&received, answer.ptr + part.len, sizeof received);
        if (world->modelled) {
            compare_ack_receive(world, topic, &part, bytes_of(answer.ptr, part.len), &received);
        }
        keep_receipts(world, topic, part.group, &received);
    }
    reply_close(&reply);
    buf_free(&items);
}
