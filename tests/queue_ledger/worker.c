/* Receives and settles jobs, as workers do. */
#include "tests/queue_ledger/ledger.h"

static void check_limits(struct ledger *ledger, const struct lease *newest)
{
    const struct queue_group_state *state = &ledger->groups[newest->job->topic][newest->group].state;
    const uint64_t tenant = newest->job->tenant;
    const int64_t limit = state->control.max_in_flight,
                  own_limit = tenant != 0 ? state->tenants.limits.max_in_flight : 0;
    int64_t held = 0, own = 0;
    for (const struct lease *lease = ledger->leases; lease <= newest; lease++) {
        if (lease->is_limited && lease->group == newest->group && lease->until > ledger->now_ms) {
            held++;
            own += lease->tenant == tenant;
        }
    }
    require(ledger, (limit == 0 || held <= limit) && (own_limit == 0 || own <= own_limit), FAULT_OVER_LIMIT,
            newest->job);
    note_use(ledger, F_MAX_IN_FLIGHT, limit > 0 && held == limit);
    note_use(ledger, F_TENANT_MAX_IN_FLIGHT, own_limit > 0 && own == own_limit);
    note_use(ledger, F_RATE_LIMIT, state->control.rate_limit > 0);
    note_use(ledger, F_TENANT_RATE_LIMIT, tenant != 0 && state->tenants.limits.rate_limit > 0);
}

static size_t add_leases(struct ledger *ledger, int topic, int g, const struct received *received)
{
    struct ledger_group *group = &ledger->groups[topic][g];
    struct delivery delivery;
    if (received->id == 0) {
        return 0;
    }
    assert_int_equal(delivery_find(&ledger->rows.rows, &ledger->arena, (uint64_t)ledger->settings[topic].tid,
                                   received->gid, received->smallest, received->id, &delivery),
                     OK);
    for (const struct delivery_entry *entry = delivery.entries; entry < delivery.entries + delivery.len; entry++) {
        note_use(ledger, F_KEY_BATCHES,
                 entry > delivery.entries && entry->key_hash != 0 && entry->key_hash == entry[-1].key_hash);
        assert_true(ledger->leases_len < LEASES_MAX);
        ledger->leases[ledger->leases_len++] = (struct lease){
            .job = job_at(ledger, topic, entry->number),
            .tenant = job_at(ledger, topic, entry->number)->tenant,
            .group = g,
            .receipt = {.gid = received->gid,
                        .smallest = received->smallest,
                        .id = received->id,
                        .number = entry->number},
            .until = entry->deadline,
            .is_limited = group->state.control.max_in_flight + group->state.tenants.limits.max_in_flight > 0};
        check_limits(ledger, &ledger->leases[ledger->leases_len - 1]);
    }
    group->received_at = group->touched_at = ledger->now_ms;
    group->may_be_idle = false;
    note_use(ledger, F_SECOND_GROUP, g == SECOND);
    return delivery.len;
}

size_t step_receive(struct ledger *ledger, int topic, int g)
{
    struct receive_ask ask = {.max = (uint16_t)(1 + draw(ledger, 4)), .visibility_ms = -1};
    struct received received = {0};
    struct buf item = {0};
    ask.consumer = applies(ledger, F_STREAM, 3) ? STREAM_CONSUMER : 0;
    ask.options |= uses(ledger, F_KEY_BATCHES, 1) ? RECEIVE_KEY_BATCHES : 0;
    if (ledger->settings[topic].max_attempts > 0 && applies(ledger, F_DEATH_AT_RECEIVE, 2)) {
        ask.options |= RECEIVE_BURIES | (draw(ledger, 2) == 0 ? RECEIVE_NEEDS_DEAD_LETTER_TOPIC : 0);
    }
    if (uses(ledger, F_REPEATED_RECEIVE, 3)) {
        ask.options |= RECEIVE_REPEATABLE;
        ask.consumer = consumer_of_attempt(0);
    }
    buf_add(&item, &ask, sizeof ask);
    buf_add_bytes(&item, ledger_group_name(g));
    struct bytes answer = run_item(ledger, QUEUE_DO_RECEIVE, topic, &item);
    if (answer.len > 0) {
        memcpy(&received, answer.ptr, sizeof received);
    }
    if ((ask.options & RECEIVE_REPEATABLE) != 0 && received.id != 0 &&
        received.id / LIMIT_DELIVERIES_EACH < ledger->index) {
        note_use(ledger, F_REPEATED_RECEIVE, true);
        received.id = 0;
        end_leases(ledger, g); /* they have new ends */
    }
    const size_t count = add_leases(ledger, topic, g, &received);
    for (size_t i = ledger->leases_len - count; i < ledger->leases_len; i++) {
        const struct job *job = ledger->leases[i].job;
        require(ledger, job->entries[g].place == AVAILABLE || ledger->groups[topic][g].gid == 0, FAULT_REPEATED, job);
        require(ledger, job->only_for == ANY_GROUP || job->only_for == g, FAULT_WRONG_GROUP, job);
    }
    audit(ledger);
    return count;
}

/* An acknowledgement brings the message as it goes to its next topic. */
static void add_receipt(struct ledger *ledger, const struct lease *lease, bool is_ack, struct buf *item)
{
    struct settle_one receipt = lease->receipt;
    struct queue_message message;
    const uint64_t tid = (uint64_t)ledger->settings[lease->job->topic].tid;
    bool goes_on = is_ack && queue_message_find(&ledger->rows.rows, tid, receipt.number, &message) == OK &&
                   message.destinations.len > 0;
    receipt.target = goes_on;
    receipt.image_len = goes_on ? (uint32_t)queue_message_bytes(&message) : 0;
    buf_add(item, &receipt, sizeof receipt);
    if (goes_on) {
        queue_message_add(item, &message);
    }
}

static bool settle(struct ledger *ledger, struct lease *lease, enum settle_verb verb, int64_t ms)
{
    const struct bytes name = ledger_group_name(lease->group);
    const struct settle_ask ask = {.verb = verb, .name_len = (uint32_t)name.len, .ms = ms, .priority = -1};
    const struct topic *topic = &ledger->settings[lease->job->topic];
    const bool is_ack = verb == SETTLE_ACK || verb == SETTLE_ACK_LATE;
    struct entry *entry = &lease->job->entries[lease->group];
    struct buf item = {0};
    buf_add(&item, &ask, sizeof ask);
    buf_add_bytes(&item, name);
    add_receipt(ledger, lease, is_ack, &item);
    const enum settle_result result = run_item(ledger, QUEUE_DO_SETTLE, lease->job->topic, &item).ptr[0];
    const bool is_ok = result != SETTLED_GONE;
    if (is_ok && verb == SETTLE_EXTEND && (ledger->used & BIT(F_REPAIR)) == 0) {
        require(ledger, (result == SETTLED_CANCELLED) == lease->job->is_interrupted, FAULT_SIGNAL, lease->job);
    }
    lease->until = is_ok && verb == SETTLE_EXTEND ? ledger->now_ms + ms : 0;
    if (is_ok) {
        ledger->groups[lease->job->topic][lease->group].touched_at = ledger->now_ms;
        entry->requested |= is_ack ? BIT(DROP_AS_ACKED) : 0;
    }
    if (verb == SETTLE_EXTEND_LATE) {
        end_leases(ledger, lease->group); /* it may have changed another worker's */
    }
    if (is_ok && ms > 0 && topic_names_retention(topic) &&
        (verb == SETTLE_RELEASE || (verb == SETTLE_NACK && topic->max_attempts > 0))) {
        entry->promised_until = ledger->now_ms + ms + topic->retention_ms;
    }
    audit(ledger);
    require(ledger, !is_ok || !is_ack || entry->place == CLOSED, FAULT_REPEATED, lease->job);
    return is_ok;
}

void acknowledge(struct ledger *ledger, struct lease *lease)
{
    settle(ledger, lease, SETTLE_ACK, 0);
}

/* Mostly a lease that still runs. */
static struct lease *draw_lease(struct ledger *ledger)
{
    for (int tries = 0;; tries++) {
        size_t back = (size_t)draw(ledger, (int64_t)MIN(ledger->leases_len, 10));
        struct lease *lease = &ledger->leases[ledger->leases_len - 1 - back];
        if (lease->until > ledger->now_ms || tries == 3) {
            return lease;
        }
    }
}

void step_settle(struct ledger *ledger)
{
    static const struct {
        enum feature feature;
        enum settle_verb verb;
    } verbs[] = {{F_FAIL, SETTLE_FAIL},
                 {F_NACK, SETTLE_NACK},
                 {F_SNOOZE, SETTLE_RELEASE},
                 {F_EXTEND, SETTLE_EXTEND},
                 {F_LATE_ACK, SETTLE_ACK_LATE},
                 {F_BURY, SETTLE_BURY},
                 {F_LATE_EXTENSION, SETTLE_EXTEND_LATE}};
    if (ledger->leases_len == 0) {
        return;
    }
    struct lease *lease = draw_lease(ledger);
    if (uses(ledger, F_BACKOFF, 8)) {
        note_use(ledger, F_BACKOFF, settle(ledger, lease, SETTLE_NACK, -1));
        return;
    }
    for (size_t i = 0; i < ARRAY_LEN(verbs); i++) {
        if (uses(ledger, verbs[i].feature, 5)) {
            int64_t ms = draw(ledger, 3) == 0 ? 0 : draw(ledger, 4000);
            note_use(ledger, verbs[i].feature, settle(ledger, lease, verbs[i].verb, ms));
            return;
        }
    }
    acknowledge(ledger, lease);
}

void step_by_id(struct ledger *ledger, int g)
{
    static const enum job_verb verbs[] = {JOB_DELETE, JOB_KICK, JOB_RESERVE};
    struct job *job = draw_job(ledger);
    if (job == NULL || job->topic != WORK) {
        return;
    }
    const struct job_ask ask = {
        .group = ledger_group_name(g), .verb = verbs[draw(ledger, ARRAY_LEN(verbs))], .message = (int64_t)job->id};
    struct job_done done = {0};
    if (run_command(ledger, QUEUE_DO_JOB, WORK, &ask) == OK) {
        assert_int_equal(field_unpack(job_done_fields, buf_bytes(&ledger->reply.body), &done), OK);
    }
    for (int other = 0; other < GROUPS && done.count > 0 && ask.verb == JOB_DELETE; other++) {
        struct entry *entry = &job->entries[other];
        if (other == g || entry->place == DELAYED) {
            entry->requested = BIT(entry->place == DELAYED || entry->place == DEAD ? DROP_UNCOUNTED : DROP_AS_ACKED);
        }
    }
    note_use(ledger, F_BY_ID, done.count > 0);
    audit(ledger);
    add_leases(ledger, WORK, g, &(struct received){(uint64_t)done.smallest, (uint64_t)done.id, (uint32_t)done.gid, 0});
}

void end_leases(struct ledger *ledger, int g)
{
    for (struct lease *lease = ledger->leases; lease < ledger->leases + ledger->leases_len; lease++) {
        lease->is_limited = lease->is_limited && lease->group != g;
    }
}

void step_disconnect(struct ledger *ledger, int g)
{
    run_command(ledger, QUEUE_DO_LEFT, WORK,
                &(struct left_ask){.group = ledger_group_name(g), .consumer = STREAM_CONSUMER});
    end_leases(ledger, g);
    audit(ledger);
}
