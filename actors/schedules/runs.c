/* The commands that publish occurrences and move schedules on. */
#include <sys/param.h>

#include "actors/features.h"
#include "actors/queue/interface/from_reducers.h"
#include "actors/queue/interface/operations.h"
#include "actors/queue/limits.h"
#include "actors/schedules/inner.h"
#include "actors/schedules/remote_run.h"
#include "actors/schedules/timing.h"
#include "actors/services/page_budget.h"
#include "actors/shared/budget.h"

enum { RUN_UNITS = 8, OCCURRENCE_UNITS = 16 }; /* of the budget */

const struct field schedule_occurrence_fields[] = {FIELD_TIME(1, schedule_occurrence, at, 0),
                                                   FIELD_BLOB(2, schedule_occurrence, item, LIMIT_COMMAND_BYTES),
                                                   FIELDS_END};
const struct field schedule_run_fields[] = {
    FIELD_BLOB(1, schedule_run, key, sizeof(uint64_t) + LIMIT_TOPIC_BYTES),
    FIELD_INT(2, schedule_run, version, 0, INT64_MAX, 0),
    FIELD_OBJECTS(3, schedule_run, occurrences, schedule_occurrence_fields, struct schedule_occurrence, 0,
                  LIMIT_SCHEDULE_RUNS, 0),
    FIELD_TIME(4, schedule_run, next_at, 0),
    FIELD_STRING(5, schedule_run, failure, 0, 0, 0),
    {FIELD_AT(TYPE_INT, 6, schedule_run, dropped, 0), .max = INT64_MAX, .since = SCHEDULE_CONTROL_SINCE},
    {FIELD_AT(TYPE_BOOL, 7, schedule_run, restarts, 0), .since = SCHEDULE_CONTROL_SINCE},
    {FIELD_AT(TYPE_BYTES, 8, schedule_run, survey, 0), .max = LIMIT_COMMAND_BYTES, .since = GROUP_ACTIVITY_SINCE},
    FIELDS_END};
const struct field schedule_batch_fields[] = {
    FIELD_OBJECTS(1, schedule_batch, runs, schedule_run_fields, struct schedule_run, 0, LIMIT_SCHEDULE_BATCH, 0),
    FIELDS_END};
const struct field schedule_result_fields[] = {FIELD_BOOL(1, schedule_result, is_applied, 0),
                                               FIELD_BOOL(2, schedule_result, has_failed, 0),
                                               FIELD_INT(3, schedule_result, published, 0, INT64_MAX, 0),
                                               FIELD_INT(4, schedule_result, skipped, 0, INT64_MAX, 0),
                                               FIELD_INT(5, schedule_result, blocked, 0, INT64_MAX, 0),
                                               FIELD_INT(6, schedule_result, dropped, 0, INT64_MAX, 0),
                                               FIELD_STRING(7, schedule_result, reason, 0, 0, 0),
                                               FIELDS_END};

/* ---- for procedures ---- */

struct schedule_run schedule_run_of(struct bytes key, const struct topic_schedule *schedule, int64_t next_at)
{
    struct schedule_run run = {0};
    RUN_SET(&run, key, key);
    RUN_SET(&run, version, schedule->version);
    if (next_at != SCHEDULE_NEVER) {
        RUN_SET(&run, next_at, next_at);
    }
    return run;
}

void schedule_batch_send(struct procedure *p, enum schedule_op op, unsigned partition, struct bytes runs)
{
    struct schedule_batch *batch = arena_zalloc(p->arena, sizeof *batch);
    FIELD_SET(schedule_batch_fields, batch, struct schedule_batch, runs, arena_copy(p->arena, runs));
    procedure_command(p, KIND_SCHEDULES, (uint8_t)op, (struct address){partition, BYTES_LIT("*")}, batch, false);
}

unsigned schedule_batch_items(const void *in)
{
    return batch_count_objects(((const struct schedule_batch *)in)->runs);
}

/* ---- reducers ---- */

static void note_skip(struct command_context *ctx, struct topic_schedule *schedule, struct bytes group,
                      struct schedule_result *result)
{
    schedule->skipped++;
    if (ctx->known < SCHEDULE_CONTROL_SINCE) {
        return;
    }
    struct buf text = {0};
    if (group.len > 0) {
        SCHEDULE_SET(schedule, blocked_by, arena_copy(ctx->arena, group));
        buf_printf(&text, "skipped: the group %.*s has not", (int)group.len, (const char *)group.ptr);
    } else {
        buf_add_lit(&text, "skipped: no group has");
    }
    buf_add_lit(&text, " finished the previous message");
    SCHEDULE_SET(schedule, failure, arena_copy(ctx->arena, buf_bytes(&text)));
    buf_free(&text);
    SCHEDULE_SET(schedule, skips_in_a_row, schedule->skips_in_a_row + 1);
    RESULT_SET(result, blocked, result->blocked + (schedule->skips_in_a_row >= LIMIT_SCHEDULE_SKIPS));
}

static void note_publish(struct command_context *ctx, struct topic_schedule *schedule, uint64_t id)
{
    struct buf text = {0};
    queue_message_id_add(&text, ctx->partition, id);
    SCHEDULE_SET(schedule, last_id, arena_copy(ctx->arena, buf_bytes(&text)));
    buf_free(&text);
    schedule->published++;
    schedule->skips_in_a_row = 0;
    SCHEDULE_CLEAR(schedule, skips_in_a_row);
}

static const char *failure_of(enum err refusal)
{
    if (refusal == ERR_TOPIC_FULL) {
        return "waiting: the topic is full";
    }
    return refusal == ERR_LIMIT_REACHED ? "waiting: the topic has too many different priorities" : SCHEDULE_REFUSED;
}

/* A refusal ends the run at that occurrence, which stays open. */
enum err schedule_publish(struct command_context *ctx, struct topic_schedule *schedule, const struct schedule_run *run,
                          int64_t *next_at, struct schedule_result *result)
{
    struct bytes items = run->occurrences, packed;
    while (field_objects_next(&items, &packed)) {
        struct schedule_occurrence occurrence = {0};
        struct appended appended;
        uint64_t last_id;
        unsigned partition;
        TRY(field_unpack(schedule_occurrence_fields, packed, &occurrence));
        const struct append_request request = {.source = SOURCE_SCHEDULE,
                                               .topic = schedule->topic,
                                               .publisher = ctx->caller,
                                               .item = occurrence.item,
                                               .survey = run->survey};
        TRY(topic_append(ctx, &request, &appended));
        if (appended.refusal != OK) {
            bool lacks_room = appended.refusal == ERR_TOPIC_FULL || appended.refusal == ERR_LIMIT_REACHED;
            SCHEDULE_SET(schedule, failure,
                         bytes_str(appended.is_tenant_full ? "waiting: the tenant's backlog is full"
                                                           : failure_of(appended.refusal)));
            RESULT_SET(result, has_failed, true);
            *next_at = occurrence.at;
            return lacks_room || ctx->known >= SCHEDULE_CONTROL_SINCE ? OK : appended.refusal;
        }
        SCHEDULE_SET(schedule, last_at, occurrence.at);
        const bool is_last = queue_message_id_parse(schedule->last_id, &partition, &last_id) &&
                             appended.id <= last_id &&
                             (partition == ctx->partition || ctx->known < TENANT_CONTROL_SINCE);
        if (appended.is_duplicate || is_last) {
            note_skip(ctx, schedule, appended.blocking_group, result);
        } else {
            note_publish(ctx, schedule, appended.id);
        }
    }
    return OK;
}

static void note_drops(struct topic_schedule *schedule, const struct schedule_run *run, struct schedule_result *result)
{
    SCHEDULE_SET(schedule, dropped, schedule->dropped + run->dropped);
    RESULT_SET(result, dropped, run->dropped);
    if (run->occurrences.len == 0 && !SCHEDULE_HAS(schedule, failure)) {
        SCHEDULE_SET(schedule, failure, BYTES_LIT("dropped: the occurrence was too late for the setting missed"));
    }
}

static enum err apply_run(struct command_context *ctx, const struct schedule_run *run, struct schedule_result *result)
{
    struct topic_schedule stored;
    enum err err = schedule_load(ctx->rows, ctx->arena, run->key, &stored);
    if (err == ERR_NOT_FOUND || (err == OK && stored.version != run->version)) {
        return OK; /* a client or another leader came first */
    }
    TRY(err);
    struct topic_schedule schedule = stored;
    int64_t next_at = FIELD_HAS(schedule_run_fields, run, struct schedule_run, next_at) ? run->next_at : SCHEDULE_NEVER;
    schedule_clear_failure(&schedule);
    if (run->failure.len > 0) {
        SCHEDULE_SET(&schedule, failure, run->failure);
        RESULT_SET(result, has_failed, true);
    }
    if (run->restarts) {
        schedule_restart(&schedule, ctx->wall_ms);
    }
    bool is_remote;
    TRY(remote_run_send(ctx, &schedule, run, &next_at, result, &is_remote));
    TRY(is_remote ? OK : schedule_publish(ctx, &schedule, run, &next_at, result));
    if (run->dropped > 0 && next_at != stored.next_at) { /* otherwise the next attempt counts them again */
        note_drops(&schedule, run, result);
    }
    /* A schedule that catches up goes behind the others that are due. */
    schedule_set_next(&schedule, next_at,
                      ctx->wall_ms + (result->has_failed || is_remote ? LIMIT_SCHEDULE_RETRY_MS : 0));
    if (ctx->known >= SCHEDULE_CONTROL_SINCE) {
        SCHEDULE_SET(&schedule, planned_at, ctx->wall_ms);
    }
    RESULT_SET(result, is_applied, true);
    RESULT_SET(result, published, schedule.published - stored.published);
    RESULT_SET(result, skipped, schedule.skipped - stored.skipped);
    if (SCHEDULE_HAS(&schedule, failure)) {
        RESULT_SET(result, reason, schedule.failure);
    }
    budget_spend(ctx, RUN_UNITS + OCCURRENCE_UNITS * (uint64_t)(result->published + result->skipped));
    budget_spend_bytes(ctx, run->occurrences.len + schedule.message.body.len + schedule.message.headers.len);
    TRY(remote_run_count(&schedule, result));
    return schedule_replace(ctx, run->key, &stored, &schedule);
}

enum err schedule_run_reduce(struct command_context *ctx, const void *raw, struct reply *reply)
{
    struct schedule_result result = {0};
    (void)reply;
    return apply_run(ctx, raw, &result);
}

/* The runs for which the budget does not suffice stay due. */
enum err schedule_batch_reduce(struct command_context *ctx, const void *raw, struct reply *reply)
{
    struct bytes runs = ((const struct schedule_batch *)raw)->runs, packed;
    while (!budget_is_spent(ctx) && field_objects_next(&runs, &packed)) {
        struct schedule_run run = {0};
        struct schedule_result result = {0};
        TRY(field_unpack(schedule_run_fields, packed, &run));
        TRY(apply_run(ctx, &run, &result));
        field_objects_add(&reply->body, schedule_result_fields, &result);
    }
    return OK;
}
