/* Finds what holds a group's backlog. */
#include "actors/queue/inspection/holds.h"

#include "actors/features.h"
#include "actors/hint.h"
#include "actors/queue/activity/activity.h"
#include "actors/queue/control/throttle.h"
#include "actors/queue/tenants/tenant.h"
#include "actors/queue/webhooks/webhook.h"
#include "actors/services/leaders.h"

const char *const hold_names[] = {[HOLD_PAUSED] = "paused",
                                  [HOLD_WEBHOOK_DISABLED] = "webhook_disabled",
                                  [HOLD_WEBHOOK_PAUSED] = "webhook_paused",
                                  [HOLD_WEBHOOK_BACKOFF] = "webhook_backoff",
                                  [HOLD_MAX_IN_FLIGHT] = "max_in_flight",
                                  [HOLD_RATE_LIMIT] = "rate_limit",
                                  [HOLD_TENANT_MAX_IN_FLIGHT] = "tenant_max_in_flight",
                                  [HOLD_TENANT_RATE_LIMIT] = "tenant_rate_limit",
                                  [HOLD_TENANT_PAUSED] = "tenant_paused",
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
    if (webhook->backoff_until != 0) {
        return HOLD_WEBHOOK_BACKOFF;
    }
    /* A shard that has used up its rate claims no places in flight, so their lack is not what holds it. */
    const bool lacks_rate = control->rate_limit > 0 && throttle_rate_used(state, now_ms) >= control->rate_share;
    const uint32_t places = lacks_rate ? control->max_in_flight : control->flight_share;
    if (control->max_in_flight > 0 && state->in_flight >= places) {
        return HOLD_MAX_IN_FLIGHT;
    }
    if (lacks_rate) {
        return HOLD_RATE_LIMIT;
    }
    const struct tenant_counts *tenants = &state->tenants.counts;
    if (tenants->held > 0 && queue_group_deliverable(group.topic_state, state) == 0) {
        if (state->tenant_control.in_backoff > 0) {
            return HOLD_WEBHOOK_BACKOFF;
        }
        const int64_t limited = tenants->held - state->tenant_control.paused;
        if (limited == 0) {
            return HOLD_TENANT_PAUSED;
        }
        return limited > tenants->held_by_rate ? HOLD_TENANT_MAX_IN_FLIGHT : HOLD_TENANT_RATE_LIMIT;
    }
    if (queue_group_lacks_consumers(group.topic, group.topic_state, state, now_ms)) {
        return HOLD_NO_CONSUMER;
    }
    return state->parked == depth ? HOLD_KEY : HOLD_NONE;
}

/* Leaves *out as it is if there is none. */
static enum err find_webhook(struct rows *rows, int64_t tid, struct bytes group, struct webhook *out)
{
    struct queue_key key = webhook_key((uint64_t)tid, group);
    struct bytes row;
    enum err err = rows_get(rows, TABLE_QUEUE_WEBHOOK, key_of(&key), &row);
    if (err != OK) {
        return err == ERR_NOT_FOUND ? OK : err;
    }
    return field_unpack(webhook_fields, row, out);
}

enum err hold_find(struct rows *rows, struct hold_subject group, int64_t now_ms, enum hold *out)
{
    const uint64_t depth =
        group.topic_state->available - group.state->passed + group.state->ready + group.state->parked;
    struct webhook webhook = {0};
    *out = HOLD_NONE;
    if (depth == 0 && group.state->waiting == 0) {
        return OK;
    }
    TRY(find_webhook(rows, group.topic->tid, group.name, &webhook));
    *out = hold_of(group, depth, &webhook, now_ms);
    if (depth == 0 && *out != HOLD_WEBHOOK_BACKOFF) {
        *out = HOLD_NONE;
    }
    return OK;
}

enum err hold_of_message(struct queue *queue, struct queue_group *group, uint64_t tenant_hash, enum hold *out)
{
    const struct hold_subject subject = {&queue->topic, &queue->state, &group->state, group->name};
    enum tenant_hold own;
    TRY(hold_find(queue->rows, subject, queue->ctx->now_ms, out));
    TRY(tenant_find_hold(queue, group, tenant_hash, &own));
    if (own == TENANT_PAUSED && *out > HOLD_WEBHOOK_DISABLED) {
        *out = HOLD_TENANT_PAUSED;
    } else if (own == TENANT_IN_BACKOFF && *out >= HOLD_WEBHOOK_BACKOFF) {
        *out = HOLD_WEBHOOK_BACKOFF;
    } else if (own != TENANT_NOT_HELD && *out >= HOLD_TENANT_MAX_IN_FLIGHT) {
        *out = own == TENANT_AT_RATE_LIMIT ? HOLD_TENANT_RATE_LIMIT : HOLD_TENANT_MAX_IN_FLIGHT;
    }
    return OK;
}

/* ---- several partitions ---- */

struct wide_group {
    struct hold_scope scope;
    int64_t now_ms;
    struct webhook webhook;
    struct group_activity activity;
    struct queue_group_state state; /* of any shard, for the group's settings */
};

/* How many shards, from the home on, could change that hold. */
static unsigned shards_to_read(const struct topic *topic, enum hold hold)
{
    if (topic->partitions == 1 || hold <= HOLD_WEBHOOK_DISABLED) {
        return 0;
    }
    return hold == HOLD_NO_CONSUMER ? (unsigned)topic->partitions : 1;
}

static unsigned partition_of_shard(const struct topic *topic, unsigned shard, unsigned partitions)
{
    return (partition_of_name(topic->name, partitions) - 1 + shard) % partitions + 1;
}

/* Errors: ERR_NOT_FOUND. */
static enum err add_shard(struct wide_group *group, struct rows *rows, unsigned shard)
{
    struct topic topic;
    struct bytes name;
    uint32_t gid;
    HINT(rows, PROBE_GROUP, .topic = group->scope.topic->name, .group = group->scope.name);
    TRY(topic_find(rows, group->scope.topic->name, &topic));
    TRY(shard == 0 ? find_webhook(rows, topic.tid, group->scope.name, &group->webhook) : OK);
    TRY(queue_group_find_gid(rows, (uint64_t)topic.tid, group->scope.name, &gid));
    TRY(queue_group_find(rows, (uint64_t)topic.tid, gid, &group->state, &name));
    group_activity_add(&group->activity, &group->state, group->now_ms);
    return OK;
}

static void correct(struct wide_group *group, enum hold *hold)
{
    group->state.active_at = group->activity.active_at;
    const int64_t idle_at = group_quiet_since(&group->state, SPARE_GROUPS_SINCE) + group->scope.topic->idle_group_ms;
    if (group->webhook.disabled_at != 0) {
        *hold = group->scope.is_waiting ? HOLD_NONE : HOLD_WEBHOOK_DISABLED;
    } else if (group->webhook.backoff_until != 0) {
        *hold = HOLD_WEBHOOK_BACKOFF;
    } else if (*hold == HOLD_NO_CONSUMER && group->activity.has_received && idle_at > group->now_ms) {
        *hold = group->scope.is_parked ? HOLD_KEY : HOLD_NONE;
    }
}

/* Leaves *out as it is if there is none, or the home has no leader. */
static enum err find_webhook_at_home(struct procedure *p, struct hold_scope group, struct webhook *out)
{
    const unsigned home = partition_of_shard(group.topic, 0, p->partitions);
    struct topic topic = *group.topic;
    if (procedure_is_unreachable(p, home)) {
        return OK;
    }
    enum err err = topic.partitions > 1 ? topic_find(procedure_rows(p, home), group.topic->name, &topic) : OK;
    if (err != OK) {
        return err == ERR_NOT_FOUND ? OK : err;
    }
    return find_webhook(procedure_rows(p, home), topic.tid, group.name, out);
}

enum err hold_find_backoff_end(struct procedure *p, struct hold_scope group, int64_t *out)
{
    struct webhook webhook = {0};
    TRY(find_webhook_at_home(p, group, &webhook));
    *out = webhook.backoff_until > p->now_ms ? procedure_date(p, webhook.backoff_until) : 0;
    return OK;
}

/* A pause is not stored: it follows from the webhook's account, as this node has it. */
static enum err find_webhook_pause(struct procedure *p, struct hold_scope group, enum hold *hold)
{
    struct webhook webhook = {0};
    const char *pause;
    TRY(find_webhook_at_home(p, group, &webhook));
    const struct id account = webhook_account(&webhook, group.topic->owner);
    if (webhook.url.len == 0 || !id_is_placed(account, p->partitions) ||
        procedure_is_unreachable(p, id_partition(account))) {
        return OK;
    }
    TRY(webhook_find_pause(p, group.topic, account, &pause));
    if (pause != NULL) {
        *hold = HOLD_WEBHOOK_PAUSED;
    }
    return OK;
}

enum err hold_widen(struct procedure *p, struct hold_scope group, enum hold *hold)
{
    struct wide_group wide = {.scope = group, .now_ms = p->now_ms};
    for (unsigned shard = 0; shard < shards_to_read(group.topic, *hold); shard++) {
        const unsigned partition = partition_of_shard(group.topic, shard, p->partitions);
        if (!procedure_is_unreachable(p, partition)) {
            enum err err = add_shard(&wide, procedure_rows(p, partition), shard);
            TRY(err == ERR_NOT_FOUND ? OK : err);
        }
    }
    correct(&wide, hold);
    return *hold > HOLD_WEBHOOK_PAUSED && !group.is_waiting ? find_webhook_pause(p, group, hold) : OK;
}

/* NULL if this node does not hold the partition. */
static struct rows *local_rows(struct query_context *ctx, unsigned partition)
{
    struct rows *rows = ctx->rows(ctx, partition);
    return rows != NULL && !rows_are_remote(rows) ? rows : NULL;
}

static enum err find_webhook_pause_locally(struct query_context *ctx, struct wide_group *group, enum hold *hold)
{
    const struct topic *topic = group->scope.topic;
    const char *pause = NULL;
    if (topic->partitions == 1) { /* otherwise add_shard has looked for it */
        struct rows *home = local_rows(ctx, partition_of_shard(topic, 0, ctx->partitions));
        TRY(home != NULL ? find_webhook(home, topic->tid, group->scope.name, &group->webhook) : OK);
    }
    const struct id account = webhook_account(&group->webhook, topic->owner);
    if (group->webhook.url.len == 0 || !id_is_placed(account, ctx->partitions)) {
        return OK;
    }
    struct rows *rows = local_rows(ctx, id_partition(account));
    TRY(rows != NULL ? webhook_find_pause_in(rows, topic, account, &pause) : OK);
    if (pause != NULL) {
        *hold = HOLD_WEBHOOK_PAUSED;
    }
    return OK;
}

enum err hold_widen_locally(struct query_context *ctx, struct hold_scope group, enum hold *hold)
{
    struct wide_group wide = {.scope = group, .now_ms = ctx->now_ms};
    for (unsigned shard = 0; shard < shards_to_read(group.topic, *hold); shard++) {
        struct rows *rows = local_rows(ctx, partition_of_shard(group.topic, shard, ctx->partitions));
        if (rows != NULL) {
            enum err err = add_shard(&wide, rows, shard);
            TRY(err == ERR_NOT_FOUND ? OK : err);
        }
    }
    correct(&wide, hold);
    return *hold > HOLD_WEBHOOK_PAUSED && !group.is_waiting ? find_webhook_pause_locally(ctx, &wide, hold) : OK;
}
