/* Carries a schedule's run to its tenant's partition, and the outcome back. */
#include "actors/schedules/remote_run.h"

#include "actors/events/relay.h"
#include "actors/features.h"
#include "actors/queue/interface/from_reducers.h"
#include "actors/shared/follow_up.h"
#include "actors/shared/packed_row.h"

enum { RESULT_LOST_MS = 10 * 60 * 1000 }; /* only the restore of a partition from an older backup loses one */
_Static_assert(LIMIT_SCHEDULE_BATCH <= RELAY_SENDS, "the outbox has room for the follow-ups of one command");

const struct field remote_run_fields[] = {FIELD_OBJECT(1, remote_run, run, schedule_run_fields, 0),
                                          FIELD_BLOB(2, remote_run, progress, LIMIT_COMMAND_BYTES),
                                          FIELD_OBJECT(3, remote_run, result, schedule_result_fields, 0),
                                          FIELD_INT(4, remote_run, next_at, 0, INT64_MAX, 0),
                                          FIELD_INT(5, remote_run, refused_at, 0, INT64_MAX, 0),
                                          FIELDS_END};
#define REMOTE_SET(member, value) FIELD_SET(remote_run_fields, &remote, struct remote_run, member, value)

#define COPY(member)                            \
    do {                                        \
        SCHEDULE_SET(to, member, from->member); \
        if (!SCHEDULE_HAS(from, member)) {      \
            SCHEDULE_CLEAR(to, member);         \
        }                                       \
    } while (0)

static void copy_progress(struct topic_schedule *to, const struct topic_schedule *from)
{
    COPY(topic);
    COPY(sent_at);
    COPY(last_at);
    COPY(last_id);
    COPY(skips_in_a_row);
    COPY(failure);
    COPY(blocked_by);
}

/* ---- at the home ---- */

static enum err find_target(struct command_context *ctx, const struct topic_schedule *schedule, unsigned *out)
{
    struct topic topic;
    *out = ctx->partition;
    if (schedule->message.tenant.len > 0 && ctx->known >= TENANT_CONTROL_SINCE) {
        TRY(topic_find(ctx->rows, schedule->topic, &topic));
        *out = shard_partition(*out, topic_shard_of_tenant(&topic, schedule->message.tenant), ctx->partitions);
    }
    return OK;
}

static bool is_under_way(struct command_context *ctx, const struct topic_schedule *schedule, unsigned target)
{
    return SCHEDULE_HAS(schedule, sent_at) &&
           (schedule->sent_at + RESULT_LOST_MS > ctx->now_ms || follow_ups_are_pending(ctx->rows, target));
}

enum err remote_run_send(struct command_context *ctx, struct topic_schedule *schedule, const struct schedule_run *run,
                         int64_t *next_at, struct schedule_result *result, bool *out_is_remote)
{
    unsigned target;
    TRY(find_target(ctx, schedule, &target));
    const bool waits = is_under_way(ctx, schedule, target);
    *out_is_remote = run->occurrences.len > 0 && (waits || target != ctx->partition);
    if (!*out_is_remote) {
        return OK;
    }
    if (waits) {
        SCHEDULE_SET(schedule, failure, BYTES_LIT("waiting: the tenant's partition has not confirmed the last run"));
        RESULT_SET(result, has_failed, true);
        *next_at = schedule->next_at;
        return OK;
    }
    struct topic_schedule progress = {0};
    struct remote_run remote = {0};
    SCHEDULE_SET(schedule, sent_at, ctx->now_ms);
    copy_progress(&progress, schedule);
    REMOTE_SET(run, *run);
    REMOTE_SET(next_at, *next_at);
    REMOTE_SET(progress, record_pack(ctx->arena, topic_schedule_fields, &progress));
    return follow_up_send(ctx, KIND_SCHEDULES, SCHEDULE_DO_REMOTE_RUN, (struct address){target, schedule->topic},
                          &remote);
}

enum err remote_result_reduce(struct command_context *ctx, const void *raw, struct reply *reply)
{
    const struct remote_run *in = raw;
    struct topic_schedule stored, progress = {0};
    (void)reply;
    TRY(field_unpack(topic_schedule_fields, in->progress, &progress));
    TRY(schedule_load(ctx->rows, ctx->arena, in->run.key, &stored));
    if (!SCHEDULE_HAS(&stored, sent_at) || stored.sent_at != progress.sent_at) {
        return OK; /* another schedule has the name now */
    }
    struct topic_schedule schedule = stored;
    copy_progress(&schedule, &progress);
    schedule.published += in->result.published;
    schedule.skipped += in->result.skipped;
    SCHEDULE_CLEAR(&schedule, sent_at);
    SCHEDULE_SET(&schedule, uncounted, record_pack(ctx->arena, schedule_result_fields, &in->result));
    const int64_t next_at = SCHEDULE_HAS(&stored, next_at) ? stored.next_at : SCHEDULE_NEVER;
    if (stored.paused) {
        schedule_clear_failure(&schedule);
    } else if (in->result.has_failed && next_at == in->next_at) { /* otherwise it has another timing by now */
        schedule_set_next(&schedule, in->refused_at, ctx->wall_ms + LIMIT_SCHEDULE_RETRY_MS);
    } else {
        schedule_set_next(&schedule, next_at, ctx->wall_ms);
    }
    return schedule_replace(ctx, in->run.key, &stored, &schedule);
}

enum err remote_run_count(struct topic_schedule *schedule, struct schedule_result *result)
{
    struct schedule_result last = {0};
    if (!SCHEDULE_HAS(schedule, uncounted)) {
        return OK;
    }
    TRY(field_unpack(schedule_result_fields, schedule->uncounted, &last));
    SCHEDULE_CLEAR(schedule, uncounted);
    RESULT_SET(result, published, result->published + last.published);
    RESULT_SET(result, skipped, result->skipped + last.skipped);
    RESULT_SET(result, blocked, result->blocked + last.blocked);
    RESULT_SET(result, has_failed, result->has_failed || last.has_failed);
    if (result->reason.len == 0) {
        RESULT_SET(result, reason, last.reason);
    }
    return OK;
}

/* ---- at the tenant's partition ---- */

enum err remote_run_reduce(struct command_context *ctx, const void *raw, struct reply *reply)
{
    struct remote_run remote = *(const struct remote_run *)raw;
    struct topic_schedule progress = {0};
    struct schedule_result result = {0};
    int64_t refused_at = 0;
    (void)reply;
    TRY(field_unpack(topic_schedule_fields, remote.progress, &progress));
    TRY(schedule_publish(ctx, &progress, &remote.run, &refused_at, &result));
    RESULT_SET(&result, published, progress.published);
    RESULT_SET(&result, skipped, progress.skipped);
    RESULT_SET(&result, reason, progress.failure);
    REMOTE_SET(run, schedule_run_of(remote.run.key, &progress, SCHEDULE_NEVER));
    REMOTE_SET(result, result);
    REMOTE_SET(refused_at, refused_at);
    REMOTE_SET(progress, record_pack(ctx->arena, topic_schedule_fields, &progress));
    const struct address home = {partition_of_name(ctx->key, ctx->partitions), ctx->key};
    return follow_up_send(ctx, KIND_SCHEDULES, SCHEDULE_DO_REMOTE_RESULT, home, &remote);
}
