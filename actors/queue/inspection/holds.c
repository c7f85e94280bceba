/* Finds what holds a group's backlog. */
#include "actors/queue/inspection/holds.h"

#include "actors/queue/control/throttle.h"
#include "actors/queue/tenants/tenant.h"
#include "actors/queue/webhooks/webhook.h"

const char *const hold_names[] = {[HOLD_PAUSED] = "paused",
                                  [HOLD_WEBHOOK_DISABLED] = "webhook_disabled",
                                  [HOLD_MAX_IN_FLIGHT] = "max_in_flight",
                                  [HOLD_RATE_LIMIT] = "rate_limit",
                                  [HOLD_TENANT_MAX_IN_FLIGHT] = "tenant_max_in_flight",
                                  [HOLD_TENANT_RATE_LIMIT] = "tenant_rate_limit",
                                  [HOLD_NO_CONSUMER] = "no_consumer",
                                  [HOLD_KEY] = "key",
                                  [HOLD_NONE] = NULL};

static enum hold hold_of(struct hold_subject group, uint64_t depth, const struct webhook *webhook, int64_t now_ms)
{
    const struct queue_group_state *state = group.state;
    const struct group_control *control = &state->control;
    if (control->is_paused || state->paused_until > now_ms) {
        return HOLD_PAUSED;
    }
    if (webhook->disabled_at != 0) {
        return HOLD_WEBHOOK_DISABLED;
    }
    if (control->max_in_flight > 0 && state->in_flight >= control->flight_share) {
        return HOLD_MAX_IN_FLIGHT;
    }
    if (control->rate_limit > 0 && throttle_rate_used(state, now_ms) >= control->rate_share) {
        return HOLD_RATE_LIMIT;
    }
    const struct tenant_counts *tenants = &state->tenants.counts;
    if (tenants->held > 0 && queue_group_deliverable(group.topic_state, state) == 0) {
        return tenants->held > tenants->held_by_rate ? HOLD_TENANT_MAX_IN_FLIGHT : HOLD_TENANT_RATE_LIMIT;
    }
    if (queue_group_lacks_consumers(group.topic, group.topic_state, state, now_ms)) {
        return HOLD_NO_CONSUMER;
    }
    return state->parked == depth ? HOLD_KEY : HOLD_NONE;
}

enum err hold_find(struct rows *rows, struct hold_subject group, int64_t now_ms, enum hold *out)
{
    const uint64_t depth =
        group.topic_state->available - group.state->passed + group.state->ready + group.state->parked;
    struct queue_key key = webhook_key((uint64_t)group.topic->tid, group.name);
    struct webhook webhook = {0};
    struct bytes row;
    *out = HOLD_NONE;
    if (depth == 0) {
        return OK;
    }
    enum err err = rows_get(rows, TABLE_QUEUE_WEBHOOK, key_of(&key), &row);
    if (err != ERR_NOT_FOUND) {
        TRY(err);
        TRY(field_unpack(webhook_fields, row, &webhook));
    }
    *out = hold_of(group, depth, &webhook, now_ms);
    return OK;
}

enum err hold_of_message(struct queue *queue, struct queue_group *group, uint64_t tenant_hash, enum hold *out)
{
    const struct hold_subject subject = {&queue->topic, &queue->state, &group->state, group->name};
    enum tenant_hold own;
    TRY(hold_find(queue->rows, subject, queue->ctx->now_ms, out));
    TRY(tenant_find_hold(queue, group, tenant_hash, &own));
    if (own != TENANT_NOT_HELD && *out >= HOLD_TENANT_MAX_IN_FLIGHT) {
        *out = own == TENANT_AT_RATE_LIMIT ? HOLD_TENANT_RATE_LIMIT : HOLD_TENANT_MAX_IN_FLIGHT;
    }
    return OK;
}
