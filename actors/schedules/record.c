/* Stores schedules, and keeps their index by time and their number in step with them. */
#include "actors/schedules/record.h"

#include <sys/param.h>

#include "actors/calendar/limits.h"
#include "actors/features.h"
#include "actors/queue/limits.h"
#include "actors/shared/packed_row.h"
#include "node/codec/field_any.h"

static const char *const encodings[] = {"utf8", "base64", NULL};
static const char *const overlaps[] = {"allow", "skip", NULL};
static const char *const missed_rules[] = {"all", "once", "skip", NULL};

const struct field schedule_message_fields[] = {
    FIELD_ANY(1, schedule_message, body, LIMIT_SCHEDULE_BODY_BYTES, FIELD_IN_BYTES | FIELD_TEXT | FIELD_REQUIRED),
    FIELD_ENUM(2, schedule_message, encoding, encodings, 0),
    FIELD_STRING(3, schedule_message, key, 1, LIMIT_QUEUE_MESSAGE_KEY_BYTES, FIELD_IN_BYTES),
    FIELD_MAP(4, schedule_message, headers, LIMIT_QUEUE_MESSAGE_HEADERS, FIELD_TEXT),
    FIELD_INT(5, schedule_message, ttl_ms, 1, LIMIT_RETENTION_MS, 0),
    FIELD_INT(6, schedule_message, priority, 0, UINT32_MAX, 0),
    {FIELD_AT(TYPE_STRING, 7, schedule_message, tenant, FIELD_IN_BYTES), .min = 1, .max = LIMIT_TENANT_BYTES,
     .since = TENANTS_SINCE},
    {FIELD_AT(TYPE_INT, 8, schedule_message, max_attempts, 0), .min = 1, .max = LIMIT_ATTEMPTS,
     .since = JOB_OPTIONS_SINCE},
    FIELDS_END};

#define SETTINGS(path_flags, shown_flags)                                                        \
    FIELD_STRING(1, topic_schedule, topic, 1, LIMIT_TOPIC_BYTES, path_flags | shown_flags),      \
        FIELD_STRING(2, topic_schedule, name, 1, LIMIT_TOPIC_BYTES, path_flags | shown_flags),   \
        FIELD_STRING(3, topic_schedule, cron, 1, LIMIT_CRON_BYTES, FIELD_IN_BYTES | FIELD_TEXT), \
        FIELD_INT(4, topic_schedule, every_ms, LIMIT_EVERY_MS_MIN, LIMIT_EVERY_MS_MAX, 0),       \
        FIELD_STRING(5, topic_schedule, recurrence, 1, LIMIT_RECURRENCE_BYTES, FIELD_TEXT),      \
        FIELD_STRING(6, topic_schedule, time_zone, 1, LIMIT_ZONE_BYTES, 0),                      \
        FIELD_TIME(7, topic_schedule, starts_at, 0), FIELD_TIME(8, topic_schedule, ends_at, 0),  \
        FIELD_OBJECT(9, topic_schedule, message, schedule_message_fields, FIELD_REQUIRED),       \
        FIELD_ENUM(10, topic_schedule, overlap, overlaps, shown_flags),                          \
        FIELD_ENUM(11, topic_schedule, missed, missed_rules, shown_flags),                       \
        FIELD_BOOL(12, topic_schedule, paused, shown_flags)
#define CONTROL_FIELD(type, tag, member, flags) \
    FIELD_AT(type, tag, topic_schedule, member, flags), .since = SCHEDULE_CONTROL_SINCE

const struct field schedule_put_fields[] = {SETTINGS(FIELD_QUERY | FIELD_REQUIRED | FIELD_IN_BYTES, 0),
                                            FIELDS_NAMED("ScheduleSettings")};
const struct field topic_schedule_fields[] = {
    SETTINGS(0, FIELD_REQUIRED),
    FIELD_TIME(13, topic_schedule, next_at, 0),
    FIELD_TIME(14, topic_schedule, last_at, 0),
    FIELD_STRING(15, topic_schedule, last_id, 0, 0, 0),
    FIELD_INT(16, topic_schedule, published, 0, INT64_MAX, FIELD_REQUIRED),
    FIELD_INT(17, topic_schedule, skipped, 0, INT64_MAX, FIELD_REQUIRED),
    FIELD_STRING(18, topic_schedule, failure, 0, 0, 0),
    FIELD_TIME(19, topic_schedule, created_at, FIELD_REQUIRED),
    FIELD_TIME(20, topic_schedule, updated_at, FIELD_REQUIRED),
    FIELD_ID(21, topic_schedule, account, FIELD_HIDDEN),
    FIELD_TIME(22, topic_schedule, wake_at, FIELD_HIDDEN),
    FIELD_INT(23, topic_schedule, version, 0, INT64_MAX, FIELD_HIDDEN),
    {CONTROL_FIELD(TYPE_TIME, 24, paused_at, 0)},
    {CONTROL_FIELD(TYPE_INT, 25, dropped, 0), .max = INT64_MAX},
    {CONTROL_FIELD(TYPE_STRING, 26, blocked_by, 0)},
    {CONTROL_FIELD(TYPE_INT, 27, skips_in_a_row, FIELD_HIDDEN), .max = INT64_MAX},
    {CONTROL_FIELD(TYPE_TIME, 28, planned_at, FIELD_HIDDEN)},
    {FIELD_AT(TYPE_TIME, 50, topic_schedule, sent_at, FIELD_HIDDEN), .since = TENANT_CONTROL_SINCE},
    {FIELD_AT(TYPE_BYTES, 51, topic_schedule, uncounted, FIELD_HIDDEN), .since = TENANT_CONTROL_SINCE},
    {FIELD_AT(TYPE_TIME, 52, topic_schedule, revoked_at, 0), .since = REVOKED_SCHEDULES_SINCE},
    FIELDS_NAMED("Schedule")};

void schedule_set_next(struct topic_schedule *schedule, int64_t next_at, int64_t not_before)
{
    if (next_at == SCHEDULE_NEVER || SCHEDULE_HAS(schedule, revoked_at)) {
        SCHEDULE_CLEAR(schedule, next_at);
        SCHEDULE_CLEAR(schedule, wake_at);
        return;
    }
    SCHEDULE_SET(schedule, next_at, next_at);
    SCHEDULE_SET(schedule, wake_at, MAX(next_at, not_before));
}

void schedule_clear_failure(struct topic_schedule *schedule)
{
    SCHEDULE_CLEAR(schedule, failure);
    SCHEDULE_CLEAR(schedule, blocked_by);
}

struct queue_key schedule_key(uint64_t tid, struct bytes name)
{
    struct queue_key key = {.len = 0};
    key_u64_add(&key, tid);
    key_bytes_add(&key, name);
    return key;
}

struct queue_key schedule_due_key(int64_t wake_at, struct bytes key)
{
    return schedule_key((uint64_t)wake_at, key);
}

enum err schedule_load(struct rows *rows, struct arena *arena, struct bytes key, struct topic_schedule *out)
{
    struct bytes packed;
    *out = (struct topic_schedule){0};
    TRY(rows_get(rows, TABLE_SCHEDULE, key, &packed));
    return field_unpack(topic_schedule_fields, arena_copy(arena, packed), out);
}

static enum err add_to_index(struct rows *rows, struct bytes key, const struct topic_schedule *schedule)
{
    struct queue_key due = schedule_due_key(schedule->wake_at, key);
    return SCHEDULE_HAS(schedule, wake_at) ? rows_put(rows, TABLE_SCHEDULE_DUE, key_of(&due), BYTES_NONE) : OK;
}

static enum err put_rows(struct command_context *ctx, struct bytes key, struct topic_schedule *schedule)
{
    SCHEDULE_SET(schedule, version, (int64_t)ctx->version);
    TRY(packed_row_put(ctx->rows, TABLE_SCHEDULE, key, topic_schedule_fields, schedule));
    return add_to_index(ctx->rows, key, schedule);
}

static enum err erase_rows(struct rows *rows, struct bytes key, const struct topic_schedule *stored)
{
    struct queue_key due = schedule_due_key(stored->wake_at, key);
    TRY(rows_del(rows, TABLE_SCHEDULE, key));
    return SCHEDULE_HAS(stored, wake_at) ? rows_del(rows, TABLE_SCHEDULE_DUE, key_of(&due)) : OK;
}

/* ---- the count ----
 *
 * A new schedule must not read all others to check max_schedules. Invariant: a topic's row in TABLE_SCHEDULE_COUNT is
 * exact, or missing. It is missing for a topic without schedules, and until the first new schedule after an upgrade or
 * a repair, which counts the rows. */

struct schedule_count {
    struct fieldset set;
    int64_t schedules;
};
static const struct field schedule_count_fields[] = {
    FIELD_INT(1, schedule_count, schedules, 1, INT64_MAX, FIELD_REQUIRED), FIELDS_END};

/* *out is 0 if no count is stored. */
static enum err load_count(struct rows *rows, uint64_t tid, int64_t *out)
{
    const struct queue_key key = schedule_key(tid, BYTES_NONE);
    struct schedule_count count = {0};
    enum err err = record_load(rows, NULL, TABLE_SCHEDULE_COUNT, key_of(&key), schedule_count_fields, &count);
    *out = count.schedules;
    return err == ERR_NOT_FOUND ? OK : err;
}

static enum err store_count(struct rows *rows, uint64_t tid, int64_t schedules)
{
    const struct queue_key key = schedule_key(tid, BYTES_NONE);
    struct schedule_count count = {0};
    if (schedules == 0) {
        return rows_del(rows, TABLE_SCHEDULE_COUNT, key_of(&key));
    }
    FIELD_SET(schedule_count_fields, &count, struct schedule_count, schedules, schedules);
    return packed_row_put(rows, TABLE_SCHEDULE_COUNT, key_of(&key), schedule_count_fields, &count);
}

static enum err count_rows(struct rows *rows, uint64_t tid, int64_t *out)
{
    uint64_t count;
    TRY(queue_rows_count(rows, TABLE_SCHEDULE, schedule_key(tid, BYTES_NONE), &count));
    *out = (int64_t)count;
    return OK;
}

enum err schedules_count(struct rows *rows, uint64_t tid, int64_t *out)
{
    TRY(load_count(rows, tid, out));
    return *out > 0 ? OK : count_rows(rows, tid, out);
}

/* ---- changes ---- */

enum err schedule_insert(struct command_context *ctx, struct bytes key, struct topic_schedule *schedule, int64_t count)
{
    TRY(put_rows(ctx, key, schedule));
    return ctx->known >= SCHEDULE_COUNT_SINCE ? store_count(ctx->rows, key_u64(key), count + 1) : OK;
}

enum err schedule_remove(struct rows *rows, struct bytes key, const struct topic_schedule *stored)
{
    const uint64_t tid = key_u64(key);
    int64_t count;
    TRY(load_count(rows, tid, &count));
    TRY(erase_rows(rows, key, stored));
    return count > 0 ? store_count(rows, tid, count - 1) : OK;
}

enum err schedule_replace(struct command_context *ctx, struct bytes key, const struct topic_schedule *stored,
                          struct topic_schedule *schedule)
{
    TRY(erase_rows(ctx->rows, key, stored));
    return put_rows(ctx, key, schedule);
}

/* The record points into the row, so `visit` may use only its numbers once it has written. */
static enum err each_schedule(struct rows *rows, struct bytes prefix,
                              enum err (*visit)(struct rows *, struct bytes key, const struct topic_schedule *))
{
    struct walk walk = walk_of(rows, TABLE_SCHEDULE, prefix);
    struct bytes rest, packed;
    enum err err;
    while ((err = walk_next(&walk, &rest, &packed)) == OK) {
        struct topic_schedule schedule = {0};
        TRY(field_unpack(topic_schedule_fields, packed, &schedule));
        TRY(visit(rows, walk_key(&walk), &schedule));
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

enum err schedules_erase(struct rows *rows, uint64_t tid)
{
    struct queue_key prefix = schedule_key(tid, BYTES_NONE);
    TRY(walk_erase(rows, TABLE_SCHEDULE_COUNT, key_of(&prefix)));
    return each_schedule(rows, key_of(&prefix), erase_rows);
}

/* ---- invariants ---- */

static enum err find_topic_of(struct rows *rows, struct bytes key)
{
    struct topic_state state;
    struct bytes name;
    return key.len > sizeof(uint64_t) ? topic_state_find(rows, key_u64(key), &state, &name) : ERR_NOT_FOUND;
}

static enum err check_schedule(struct rows *rows, struct bytes key, const struct topic_schedule *schedule)
{
    struct queue_key due = schedule_due_key(schedule->wake_at, key);
    struct bytes value;
    enum err err = find_topic_of(rows, key);
    if (err == OK && SCHEDULE_HAS(schedule, wake_at)) {
        err = rows_get(rows, TABLE_SCHEDULE_DUE, key_of(&due), &value);
    }
    return err == ERR_NOT_FOUND || SCHEDULE_HAS(schedule, wake_at) != SCHEDULE_HAS(schedule, next_at) ? ERR_CORRUPT
                                                                                                      : err;
}

static enum err check_counts(struct rows *rows)
{
    struct walk walk = walk_of(rows, TABLE_SCHEDULE_COUNT, BYTES_NONE);
    struct bytes key, value;
    enum err err;
    while ((err = walk_next(&walk, &key, &value)) == OK) {
        int64_t stored, counted;
        TRY(key.len == sizeof(uint64_t) ? load_count(rows, key_u64(key), &stored) : ERR_CORRUPT);
        TRY(count_rows(rows, key_u64(key), &counted));
        TRY(stored == counted ? OK : ERR_CORRUPT);
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

enum err schedules_check(struct rows *rows, struct arena *arena)
{
    TRY(check_counts(rows));
    struct walk walk = walk_of(rows, TABLE_SCHEDULE_DUE, BYTES_NONE);
    struct bytes due, value;
    enum err err;
    while ((err = walk_next(&walk, &due, &value)) == OK) {
        struct topic_schedule schedule;
        TRY(due.len > sizeof(uint64_t) ? OK : ERR_CORRUPT);
        err = schedule_load(rows, arena, bytes_of(due.ptr + sizeof(uint64_t), due.len - sizeof(uint64_t)), &schedule);
        TRY(err == ERR_NOT_FOUND || (err == OK && (uint64_t)schedule.wake_at != key_u64(due)) ? ERR_CORRUPT : err);
    }
    return err == ERR_NOT_FOUND ? each_schedule(rows, BYTES_NONE, check_schedule) : err;
}

static enum err repair_schedule(struct rows *rows, struct bytes key, const struct topic_schedule *schedule)
{
    enum err err = find_topic_of(rows, key);
    if (err == ERR_NOT_FOUND) {
        return rows_del(rows, TABLE_SCHEDULE, key);
    }
    return err == OK ? add_to_index(rows, key, schedule) : err;
}

enum err schedules_repair(struct rows *rows)
{
    TRY(walk_erase(rows, TABLE_SCHEDULE_DUE, BYTES_NONE));
    TRY(walk_erase(rows, TABLE_SCHEDULE_COUNT, BYTES_NONE));
    return each_schedule(rows, BYTES_NONE, repair_schedule);
}
