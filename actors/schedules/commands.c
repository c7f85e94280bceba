/* The reducers of schedules. */
#include <sys/param.h>

#include "actors/queue/interface/append.h"
#include "actors/queue/limits.h"
#include "actors/queue/procedures/json.h"
#include "actors/schedules/inner.h"
#include "actors/schedules/timing.h"

const struct field schedule_change_fields[] = {
    FIELD_INT(1, schedule_change, tid, 0, INT64_MAX, 0), FIELD_BLOB(2, schedule_change, name, LIMIT_TOPIC_BYTES),
    FIELD_BLOB(3, schedule_change, settings, LIMIT_COMMAND_BYTES), FIELDS_END};
const struct field schedule_occurrence_fields[] = {FIELD_TIME(1, schedule_occurrence, at, 0),
                                                   FIELD_BLOB(2, schedule_occurrence, item, LIMIT_COMMAND_BYTES),
                                                   FIELDS_END};
const struct field schedule_run_fields[] = {FIELD_BLOB(1, schedule_run, key, sizeof(uint64_t) + LIMIT_TOPIC_BYTES),
                                            FIELD_INT(2, schedule_run, version, 0, INT64_MAX, 0),
                                            FIELD_OBJECTS(3, schedule_run, occurrences, schedule_occurrence_fields,
                                                          struct schedule_occurrence, 0, LIMIT_SCHEDULE_RUNS, 0),
                                            FIELD_TIME(4, schedule_run, next_at, 0),
                                            FIELD_STRING(5, schedule_run, failure, 0, 0, 0),
                                            FIELDS_END};

/* ---- changes by clients ---- */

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

static enum err require_room(struct command_context *ctx, uint64_t tid)
{
    uint64_t count;
    TRY(queue_rows_count(ctx->rows, TABLE_SCHEDULE, schedule_key(tid, BYTES_NONE), &count));
    if (count >= LIMIT_SCHEDULES) {
        return context_limit(ctx, ERR_LIMIT_REACHED, "A topic can have at most %d schedules", LIMIT_SCHEDULES);
    }
    return OK;
}

static void set_next(struct topic_schedule *schedule, int64_t next_at, int64_t not_before)
{
    if (next_at == SCHEDULE_NEVER) {
        SCHEDULE_CLEAR(schedule, next_at);
        SCHEDULE_CLEAR(schedule, wake_at);
        return;
    }
    SCHEDULE_SET(schedule, next_at, next_at);
    SCHEDULE_SET(schedule, wake_at, MAX(next_at, not_before));
}

/* An application that sends its schedules at every start must neither shift nor repeat an occurrence. */
static void keep_progress(struct topic_schedule *schedule, const struct topic_schedule *stored)
{
    SCHEDULE_SET(schedule, created_at, stored->created_at);
    SCHEDULE_SET(schedule, published, stored->published);
    SCHEDULE_SET(schedule, skipped, stored->skipped);
    if (SCHEDULE_HAS(stored, last_at)) {
        SCHEDULE_SET(schedule, last_at, stored->last_at);
        SCHEDULE_SET(schedule, last_id, stored->last_id);
    }
    if (schedule_has_same_timing(schedule, stored)) {
        set_next(schedule, SCHEDULE_HAS(stored, next_at) ? stored->next_at : SCHEDULE_NEVER, 0);
    }
}

enum err schedule_put_reduce(struct command_context *ctx, const void *raw, struct reply *reply)
{
    const struct schedule_change *change = raw;
    struct topic_schedule schedule = {0}, stored;
    struct queue_key key;
    TRY(authorize(ctx, change, &key));
    TRY(field_unpack(topic_schedule_fields, change->settings, &schedule));
    set_next(&schedule, SCHEDULE_HAS(&schedule, next_at) ? schedule.next_at : SCHEDULE_NEVER, 0);
    enum err err = schedule_load(ctx->rows, ctx->arena, key_of(&key), &stored);
    if (err == ERR_NOT_FOUND) {
        TRY(require_room(ctx, (uint64_t)change->tid));
        SCHEDULE_SET(&schedule, created_at, ctx->wall_ms);
        SCHEDULE_SET(&schedule, published, 0);
        SCHEDULE_SET(&schedule, skipped, 0);
        reply->status = 201;
    } else {
        TRY(err);
        keep_progress(&schedule, &stored);
        TRY(schedule_remove(ctx->rows, key_of(&key), &stored));
    }
    SCHEDULE_SET(&schedule, account, ctx->caller.account);
    SCHEDULE_SET(&schedule, updated_at, ctx->wall_ms);
    SCHEDULE_SET(&schedule, version, (int64_t)ctx->version);
    TRY(schedule_insert(ctx->rows, key_of(&key), &schedule));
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

/* ---- runs ---- */

static enum err run_occurrence(struct command_context *ctx, struct topic_schedule *schedule,
                               const struct schedule_occurrence *occurrence)
{
    const struct append_request request = {
        .source = SOURCE_SCHEDULE, .topic = ctx->key, .publisher = ctx->caller, .item = occurrence->item};
    struct appended appended;
    uint64_t last_id;
    unsigned partition;
    TRY(topic_append(ctx, &request, &appended));
    TRY(appended.refusal);
    SCHEDULE_SET(schedule, last_at, occurrence->at);
    if (queue_message_id_parse(schedule->last_id, &partition, &last_id) && appended.id <= last_id) {
        schedule->skipped++; /* that earlier message is not finished */
        return OK;
    }
    struct buf text = {0};
    queue_message_id_add(&text, ctx->partition, appended.id);
    SCHEDULE_SET(schedule, last_id, arena_copy(ctx->arena, buf_bytes(&text)));
    schedule->published++;
    buf_free(&text);
    return OK;
}

/* A topic without room ends the run at that occurrence, which stays open. */
static enum err run_occurrences(struct command_context *ctx, struct topic_schedule *schedule, struct bytes items,
                                int64_t *next_at)
{
    struct bytes packed;
    while (field_objects_next(&items, &packed)) {
        struct schedule_occurrence occurrence = {0};
        TRY(field_unpack(schedule_occurrence_fields, packed, &occurrence));
        enum err err = run_occurrence(ctx, schedule, &occurrence);
        if (err == ERR_TOPIC_FULL || err == ERR_LIMIT_REACHED) {
            SCHEDULE_SET(schedule, failure,
                         bytes_str(err == ERR_TOPIC_FULL ? "waiting: the topic is full"
                                                         : "waiting: the topic has too many different priorities"));
            *next_at = occurrence.at;
            return OK;
        }
        TRY(err);
    }
    return OK;
}

enum err schedule_run_reduce(struct command_context *ctx, const void *raw, struct reply *reply)
{
    const struct schedule_run *run = raw;
    struct topic_schedule stored;
    (void)reply;
    enum err err = schedule_load(ctx->rows, ctx->arena, run->key, &stored);
    if (err == ERR_NOT_FOUND || (err == OK && stored.version != run->version)) {
        return OK; /* a client or another leader came first */
    }
    TRY(err);
    struct topic_schedule schedule = stored;
    int64_t next_at = FIELD_HAS(schedule_run_fields, run, struct schedule_run, next_at) ? run->next_at : SCHEDULE_NEVER;
    SCHEDULE_CLEAR(&schedule, failure);
    if (run->failure.len > 0) {
        SCHEDULE_SET(&schedule, failure, run->failure);
    }
    TRY(run_occurrences(ctx, &schedule, run->occurrences, &next_at));
    /* A schedule that catches up goes behind the others that are due. */
    set_next(&schedule, next_at, ctx->wall_ms + (SCHEDULE_HAS(&schedule, failure) ? LIMIT_SCHEDULE_RETRY_MS : 0));
    SCHEDULE_SET(&schedule, version, (int64_t)ctx->version);
    TRY(schedule_remove(ctx->rows, run->key, &stored));
    return schedule_insert(ctx->rows, run->key, &schedule);
}
