/* The commands and procedures of schedules. A command's actor is the topic. */
#ifndef BELFRY_ACTORS_SCHEDULES_INNER_H
#define BELFRY_ACTORS_SCHEDULES_INNER_H

#include "actors/queue/interface/message_encode.h"
#include "actors/queue/interface/topic_handle.h"
#include "actors/schedules/schedules.h"

/* DO_PUT and DO_DELETE. */
struct schedule_change {
    struct fieldset set;
    int64_t tid;
    struct bytes name;
    struct bytes settings; /* a packed struct topic_schedule, with the next_at of a new timing */
    int64_t growth;        /* for op.growth; not logged */
};

struct schedule_occurrence {
    struct fieldset set;
    int64_t at;
    struct bytes item; /* of the queue's DO_PUBLISH */
};

/* DO_RUN and DO_POSTPONE. They do nothing unless the schedule still has this version. */
struct schedule_run {
    struct fieldset set;
    struct bytes key;
    int64_t version;
    struct bytes occurrences;
    int64_t next_at;      /* after those; missing: the schedule ends */
    struct bytes failure; /* why nothing is published now */
};
extern const struct field schedule_change_fields[], schedule_occurrence_fields[], schedule_run_fields[];

/* commands.c */
enum err schedule_put_reduce(struct command_context *ctx, const void *raw, struct reply *reply);
enum err schedule_delete_reduce(struct command_context *ctx, const void *raw, struct reply *reply);
enum err schedule_run_reduce(struct command_context *ctx, const void *raw, struct reply *reply);

/* message.c: encodes the message of one occurrence, in the arena. Errors: ERR_INVALID_FIELDS. */
enum err schedule_encode_message(struct procedure *p, const struct topic *topic, enum message_source source,
                                 const struct topic_schedule *schedule, int64_t at, struct bytes *out_item) MUST_USE;
/* The order of a JSON body's members does not count. */
bool schedule_has_same_body(const struct schedule_message *a, const struct schedule_message *b);

/* procedures.c */
struct schedule_list_in {
    struct fieldset set;
    struct bytes topic, cursor;
    int64_t limit;
};
struct schedule_request {
    struct topic_handle handle;
    struct schedule_change change;
};
extern const struct step schedule_put_steps[], schedule_get_steps[], schedule_list_steps[], schedule_delete_steps[];

/* alarm.c */
struct schedule_alarm {
    struct bytes keys[LIMIT_SCHEDULE_BATCH];
    size_t len, at;
    struct topic_schedule schedule; /* of keys[at] */
    struct topic topic;
    bool has_read_account;
    struct schedule_run run;
};
int64_t schedules_next_due(struct rows *rows);
extern const struct step schedule_alarm_steps[];

#endif
