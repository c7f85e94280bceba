/* A schedule's record and rows, in its topic's home partition (schedules.md). */
#ifndef BELFRY_ACTORS_SCHEDULES_RECORD_H
#define BELFRY_ACTORS_SCHEDULES_RECORD_H

#include "actors/queue/interface/topic_handle.h"
#include "actors/schedules/limits.h"

/* Never reused. */
enum { KIND_SCHEDULES = 55 };
enum { TABLE_SCHEDULE = 170, TABLE_SCHEDULE_DUE = 171, TABLE_SCHEDULE_COUNT = 169 };

enum schedule_overlap { OVERLAP_ALLOW, OVERLAP_SKIP };
enum schedule_missed { MISSED_ALL, MISSED_ONCE, MISSED_SKIP };

struct schedule_message {
    struct fieldset set;
    struct bytes body, key, headers, tenant; /* as the client sent them */
    int encoding;
    int64_t ttl_ms, priority, max_attempts;
};

/* A request's body, the stored record and the response. All times are dates. */
struct topic_schedule {
    struct fieldset set;
    struct bytes topic, name; /* the topic comes first, as in struct topic_in */
    struct bytes cron, recurrence, time_zone;
    int64_t every_ms, starts_at, ends_at;
    struct schedule_message message;
    int overlap, missed;
    bool paused;
    int64_t next_at; /* the first occurrence that is not dealt with; missing while paused, and after the last */
    int64_t last_at, published, skipped;
    struct bytes last_id, failure;
    int64_t created_at, updated_at;
    struct id account; /* for which it acts (actors/auth/delegation.h) */
    int64_t wake_at;   /* its row in TABLE_SCHEDULE_DUE; present with next_at */
    int64_t version;   /* the log index of its last change */
    int64_t paused_at; /* by a pause request, which outlasts a PUT */
    int64_t dropped, skips_in_a_row;
    struct bytes blocked_by;
    int64_t planned_at; /* when next_at was computed */
    int64_t revoked_at; /* its account has revoked all credentials: it has no next_at until a PUT replaces it */
    /* remote_run.h */
    int64_t sent_at;        /* of the run that is under way, by now_ms */
    struct bytes uncounted; /* the packed struct schedule_result of the last one, until the metrics have it */
};
extern const struct field schedule_message_fields[], schedule_put_fields[], topic_schedule_fields[];
/* The first table is the beginning of the second, so these serve both. */
#define SCHEDULE_HAS(schedule, member) FIELD_HAS(topic_schedule_fields, schedule, struct topic_schedule, member)
#define SCHEDULE_SET(schedule, member, value) \
    FIELD_SET(topic_schedule_fields, schedule, struct topic_schedule, member, value)
#define SCHEDULE_CLEAR(schedule, member) FIELD_CLEAR(topic_schedule_fields, schedule, struct topic_schedule, member)

#define SCHEDULE_REVOKED "revoked: the account that set it up has revoked its credentials; check it, and PUT it again"
#define SCHEDULE_NEVER INT64_MAX
/* Sets next_at, which may be SCHEDULE_NEVER, and wake_at. */
void schedule_set_next(struct topic_schedule *schedule, int64_t next_at, int64_t not_before);
void schedule_clear_failure(struct topic_schedule *schedule);

struct queue_key schedule_key(uint64_t tid, struct bytes name);
struct queue_key schedule_due_key(int64_t wake_at, struct bytes key);
/* Copies the record into the arena. Errors: ERR_NOT_FOUND. */
enum err schedule_load(struct rows *rows, struct arena *arena, struct bytes key, struct topic_schedule *out) MUST_USE;
/* The number of a topic's schedules. */
enum err schedules_count(struct rows *rows, uint64_t tid, int64_t *out) MUST_USE;
/* Stores a new schedule. `count` is what schedules_count has just returned for its topic. */
enum err schedule_insert(struct command_context *ctx, struct bytes key, struct topic_schedule *schedule,
                         int64_t count) MUST_USE;
enum err schedule_remove(struct rows *rows, struct bytes key, const struct topic_schedule *stored) MUST_USE;
/* Stores a changed copy of `stored` as a new version. */
enum err schedule_replace(struct command_context *ctx, struct bytes key, const struct topic_schedule *stored,
                          struct topic_schedule *schedule) MUST_USE;
/* Removes all schedules of a topic. */
enum err schedules_erase(struct rows *rows, uint64_t tid) MUST_USE;

enum err schedules_check(struct rows *rows, struct arena *arena);
enum err schedules_repair(struct rows *rows);

#endif
