/* The record of a reminder, and the index rows that lead to it. */
#ifndef BELFRY_ACTORS_REMINDERS_RECORD_H
#define BELFRY_ACTORS_REMINDERS_RECORD_H

#include "actors/reminders/reminders.h"

enum { TODO, DOING, DONE };
extern const char *const reminder_statuses[];

/* A record: TABLE_REMINDER, key = id. */
struct reminder {
    struct fieldset set;
    struct id id;
    struct bytes title, content;
    int64_t due_at; /* the occurrence that is open */
    /* Due on a day, without a time: part of due_at's value, no field of its own. due_at, starts_at, occurrence_at and
     * next_at are 00:00 UTC of their days then, whatever time_zone is. */
    bool all_day;
    bool public, completed;
    int status;
    struct bytes assignee, created_by;
    int64_t created_at, updated_at;
    struct id owner, assignee_id;
    int64_t version;
    int64_t completed_at; /* in an open series: of the last occurrence that was done */
    struct bytes completed_by;
    struct id snoozed_by;    /* snooze.h */
    int64_t alert_before_ms; /* alert.h */
    struct bytes time_zone, recurrence;
    int64_t starts_at;     /* of a series: its first occurrence; due_at moves from one to the next */
    int64_t occurrence_at; /* of a series whose open occurrence was moved: the series' own time of it */
    int64_t over_at;       /* of a series: where the last one that was moved was, now that it is over */
    int64_t
        finished_ms; /* of a series: when `done` moved it on, by now_ms; absent once something else happened to it */
    int64_t next_at; /* of a series whose open occurrence does not ring any more: the one that does next */
    int64_t snoozed_until; /* this occurrence rings then */
    int64_t armed_at;      /* when it fires next; absent: it does not. due.h has the index */
    int64_t day_rings_at;  /* due on a day: nine in the morning in the time zone */
    int64_t day_ends_at;   /* its last millisecond there; then it is overdue */
    int64_t fired_at;      /* when it last did */
    struct bytes undo;     /* the times before the last `done` (undo.h); absent once they have changed again */
    bool of_tasks;         /* made through the tasks facade: whoever comes through it may change it */
    struct id list;
    struct id author_id; /* the member of that list who created it; none for the owner, or once they have left */
    struct bytes steps;  /* checklist.h */
    /* See attribution.h. */
    struct id created_by_id, completed_by_id;
};

extern const struct field reminder_fields[];

#define SET(r, member, value) FIELD_SET(reminder_fields, r, struct reminder, member, value)
#define CLEAR(r, member) FIELD_CLEAR(reminder_fields, r, struct reminder, member)
#define REMINDER_HAS(r, member) FIELD_HAS(reminder_fields, r, struct reminder, member)

/* The user for whom it fires, besides its assignee. */
static inline struct id reminder_author(const struct reminder *r)
{
    return id_is_none(r->author_id) ? r->owner : r->author_id;
}

static inline bool reminder_is_listed(const struct reminder *r)
{
    return r != NULL && !id_is_none(r->list);
}

/* A key of TABLE_REMINDER_DUE: armed_at, so that byte order is time order | id; the last byte is for keys right behind.
 */
struct due_key {
    uint8_t b[8 + sizeof(struct id) + 1];
};
struct due_key due_key(int64_t armed_at, struct id id);
static inline struct bytes due_key_bytes(const struct due_key *key)
{
    return bytes_of(key->b, sizeof key->b - 1);
}
int64_t due_key_time(struct bytes key);
struct id due_key_id(struct bytes key);

enum err reminder_load(struct rows *rows, struct id id, struct reminder *out, struct bytes *out_packed) MUST_USE;
/* The indexes: written and erased in one place each. */
enum err reminder_index(struct rows *rows, const struct reminder *r) MUST_USE;
/* The same for a new reminder, with the result of order_run_hint. */
enum err reminder_index_new(struct rows *rows, const struct reminder *r, struct bytes run_hint) MUST_USE;
enum err reminder_unindex(struct rows *rows, const struct reminder *r) MUST_USE;

/* See struct kind. */
enum err reminders_check(struct rows *rows, struct arena *arena) MUST_USE;
enum err reminders_repair(struct rows *rows) MUST_USE;

#endif
