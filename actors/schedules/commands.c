/* The reducers of clients' changes. */
#include "actors/features.h"
#include "actors/queue/limits.h"
#include "actors/schedules/inner.h"
#include "actors/schedules/timing.h"

const struct field schedule_change_fields[] = {
    FIELD_INT(1, schedule_change, tid, 0, INT64_MAX, 0),
    FIELD_BLOB(2, schedule_change, name, LIMIT_TOPIC_BYTES),
    FIELD_BLOB(3, schedule_change, settings, LIMIT_COMMAND_BYTES),
    {FIELD_AT(TYPE_INT, 4, schedule_change, version, 0), .max = INT64_MAX, .since = SCHEDULE_CONTROL_SINCE},
    {FIELD_AT(TYPE_INT, 5, schedule_change, next_at, 0), .max = INT64_MAX, .since = SCHEDULE_CONTROL_SINCE},
    FIELDS_END};

static enum err authorize(struct command_context *ctx, const struct schedule_change *change, struct queue_key *out_key)
{
    struct topic topic;
    TRY(change->name.len <= LIMIT_TOPIC_BYTES ? topic_find(ctx->rows, ctx->key, &topic) : ERR_BAD_REQUEST);
    if (topic.tid != change->tid) { /* it was deleted and created again */
        return ERR_NOT_FOUND;
    }
    *out_key = schedule_key((uint64_t)change->tid, change->name);
    return topic_allows(&topic, &ctx->caller, USE_MANAGE) ? OK : ERR_FORBIDDEN;
}

enum err schedule_tag(const struct command_context *ctx, const void *in, uint64_t *out)
{
    const struct schedule_change *change = in;
    struct bytes row;
    *out = 0;
    if (ctx->known < TOPIC_VERSIONS_SINCE || change->name.len > LIMIT_TOPIC_BYTES) {
        return OK; /* as the replicas of earlier releases decide */
    }
    const struct queue_key key = schedule_key((uint64_t)change->tid, change->name);
    return rows_get(ctx->rows, TABLE_SCHEDULE, key_of(&key), &row);
}

static enum err require_room(struct command_context *ctx, int64_t count)
{
    struct topic topic;
    TRY(topic_find(ctx->rows, ctx->key, &topic));
    const long long max = topic.max_schedules > 0 ? topic.max_schedules : LIMIT_SCHEDULES;
    if (count >= max) {
        return context_limit(ctx, ERR_LIMIT_REACHED, "A topic can have at most %lld schedules (its max_schedules)",
                             max);
    }
    return OK;
}

/* A deploy must neither end an operator's pause nor hide that the schedule is blocked. */
static void keep_control(struct topic_schedule *schedule, const struct topic_schedule *stored)
{
    if (SCHEDULE_HAS(stored, paused_at)) {
        SCHEDULE_SET(schedule, paused_at, stored->paused_at);
        SCHEDULE_SET(schedule, paused, true);
        schedule_set_next(schedule, SCHEDULE_NEVER, 0);
    }
    if (SCHEDULE_HAS(stored, dropped)) {
        SCHEDULE_SET(schedule, dropped, stored->dropped);
    }
    if (SCHEDULE_HAS(stored, skips_in_a_row) && schedule->overlap == OVERLAP_SKIP && !schedule->paused) {
        SCHEDULE_SET(schedule, skips_in_a_row, stored->skips_in_a_row);
        if (SCHEDULE_HAS(stored, blocked_by)) {
            SCHEDULE_SET(schedule, blocked_by, stored->blocked_by);
            SCHEDULE_SET(schedule, failure, stored->failure);
        }
    }
    if (schedule_has_same_timing(schedule, stored)) {
        SCHEDULE_SET(schedule, planned_at, schedule_planned_at(stored));
    }
}

/* An application that sends its schedules at every start must neither shift nor repeat an occurrence. */
static void keep_progress(struct topic_schedule *schedule, const struct topic_schedule *stored)
{
    SCHEDULE_SET(schedule, created_at, stored->created_at);
    SCHEDULE_SET(schedule, published, stored->published);
    SCHEDULE_SET(schedule, skipped, stored->skipped);
    if (SCHEDULE_HAS(stored, last_at)) {
        SCHEDULE_SET(schedule, last_at, stored->last_at);
    }
    if (SCHEDULE_HAS(stored, sent_at)) {
        SCHEDULE_SET(schedule, sent_at, stored->sent_at);
    }
    if (SCHEDULE_HAS(stored, uncounted)) {
        SCHEDULE_SET(schedule, uncounted, stored->uncounted);
    }
    if (SCHEDULE_HAS(stored, last_id)) {
        SCHEDULE_SET(schedule, last_id, stored->last_id);
    }
    if (schedule_has_same_timing(schedule, stored) && !SCHEDULE_HAS(stored, revoked_at)) {
        schedule_set_next(schedule, SCHEDULE_HAS(stored, next_at) ? stored->next_at : SCHEDULE_NEVER, 0);
    }
}

enum err schedule_put_reduce(struct command_context *ctx, const void *raw, struct reply *reply)
{
    const struct schedule_change *change = raw;
    struct topic_schedule schedule = {0}, stored;
    struct queue_key key;
    TRY(authorize(ctx, change, &key));
    TRY(field_unpack(topic_schedule_fields, change->settings, &schedule));
    schedule_set_next(&schedule, SCHEDULE_HAS(&schedule, next_at) ? schedule.next_at : SCHEDULE_NEVER, 0);
    enum err err = schedule_load(ctx->rows, ctx->arena, key_of(&key), &stored);
    SCHEDULE_SET(&schedule, account, ctx->caller.account);
    SCHEDULE_SET(&schedule, updated_at, ctx->wall_ms);
    if (err == ERR_NOT_FOUND) {
        int64_t count;
        TRY(schedules_count(ctx->rows, (uint64_t)change->tid, &count));
        TRY(require_room(ctx, count));
        SCHEDULE_SET(&schedule, created_at, ctx->wall_ms);
        SCHEDULE_SET(&schedule, published, 0);
        SCHEDULE_SET(&schedule, skipped, 0);
        TRY(schedule_insert(ctx, key_of(&key), &schedule, count));
        reply->status = 201;
    } else {
        TRY(err);
        keep_progress(&schedule, &stored);
        if (ctx->known >= SCHEDULE_CONTROL_SINCE) {
            keep_control(&schedule, &stored);
        }
        TRY(schedule_replace(ctx, key_of(&key), &stored, &schedule));
    }
    reply_struct(reply, topic_schedule_fields, &schedule);
    return OK;
}

enum err schedule_delete_reduce(struct command_context *ctx, const void *raw, struct reply *reply)
{
    struct topic_schedule stored;
    struct queue_key key;
    (void)reply;
    TRY(authorize(ctx, raw, &key));
    TRY(schedule_load(ctx->rows, ctx->arena, key_of(&key), &stored));
    return schedule_remove(ctx->rows, key_of(&key), &stored);
}

enum err schedule_pause_reduce(struct command_context *ctx, const void *raw, struct reply *reply)
{
    struct topic_schedule stored;
    struct queue_key key;
    TRY(authorize(ctx, raw, &key));
    TRY(schedule_load(ctx->rows, ctx->arena, key_of(&key), &stored));
    struct topic_schedule schedule = stored;
    if (!SCHEDULE_HAS(&stored, paused_at)) {
        SCHEDULE_SET(&schedule, paused_at, ctx->wall_ms);
        SCHEDULE_SET(&schedule, paused, true);
        schedule_clear_failure(&schedule);
        schedule_set_next(&schedule, SCHEDULE_NEVER, 0);
        TRY(schedule_replace(ctx, key_of(&key), &stored, &schedule));
    }
    reply_struct(reply, topic_schedule_fields, &schedule);
    return OK;
}

enum err schedule_resume_reduce(struct command_context *ctx, const void *raw, struct reply *reply)
{
    const struct schedule_change *change = raw;
    struct topic_schedule stored;
    struct queue_key key;
    TRY(authorize(ctx, change, &key));
    TRY(schedule_load(ctx->rows, ctx->arena, key_of(&key), &stored));
    struct topic_schedule schedule = stored;
    if (SCHEDULE_HAS(&stored, revoked_at)) {
        return context_limit(ctx, ERR_CONFLICT, "The schedule is " SCHEDULE_REVOKED);
    }
    if (stored.paused || schedule_is_ahead(&stored, ctx->wall_ms)) {
        if (stored.version != change->version) { /* next_at may be that of another timing */
            return context_limit(ctx, ERR_CONFLICT, "The schedule was changed meanwhile: resume it again");
        }
        SCHEDULE_CLEAR(&schedule, paused_at);
        SCHEDULE_SET(&schedule, paused, false);
        schedule_clear_failure(&schedule);
        schedule_restart(&schedule, ctx->wall_ms);
        schedule_set_next(&schedule, change->next_at, 0);
        TRY(schedule_replace(ctx, key_of(&key), &stored, &schedule));
    }
    reply_struct(reply, topic_schedule_fields, &schedule);
    return OK;
}
