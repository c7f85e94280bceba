/* Activities: what happens in chats that concerns an account, or all members of a community. An activity holds ids
 * only; the account's stream makes an event of it, under the permissions of that moment (events.md). */
#ifndef BELFRY_ACTORS_EVENTS_ACTIVITY_H
#define BELFRY_ACTORS_EVENTS_ACTIVITY_H

#include "actors/kind.h"

/* Never reused. */
enum {
    TABLE_ACTIVITY = 220,     /* audience | cursor */
    TABLE_ACTIVITY_AGE = 221, /* cursor; value: the audience, or nothing if that was an account which is deleted */
    TABLE_ACTIVITY_HEAD = 222 /* one row */
};
enum { PARCEL_ACTIVITIES = 245 };

/* Stored: add at the end. */
enum activity_type {
    ACTIVITY_DIRECT_MESSAGE,
    ACTIVITY_MENTION,
    ACTIVITY_READ,
    ACTIVITY_CONVERSATION_CREATED,
    ACTIVITY_CONVERSATION_CHANGED,
    ACTIVITY_CONVERSATION_REMOVED,
    ACTIVITY_JOINED,
    ACTIVITY_IMPORTED, /* joined a community that nobody can see until its import ends */
    ACTIVITY_LEFT,
    ACTIVITY_REMOVED,
    ACTIVITY_BANNED,
    ACTIVITY_SPACE_DELETED,
    ACTIVITY_SPACE_CHANGED,
    ACTIVITY_ROLES_CHANGED,
    ACTIVITY_CHANNEL,
    ACTIVITY_LEVEL_CHANGED /* `channel` is the subject of the setting, which may be the community */
};

struct activity {
    struct fieldset set;
    int64_t type;      /* enum activity_type */
    struct id at;      /* made by the command that caused it, so it names the source partition */
    struct id account; /* the audience; none: all members of `space` */
    struct id space, message;
    struct id channel; /* none for a post on a wall: that id is its author's, and must not outlive the account */
    struct bytes before, after; /* ACTIVITY_CHANNEL: who could view it (standing_may_view) */
};
extern const struct field activity_fields[];

/* ---- in reducers. Nothing is written before command version 2. `set` need not be filled in ---- */

/* Stores the activity in the partition of its account. */
enum err activity_send(struct command_context *ctx, const struct activity *activity) MUST_USE;
/* Stores a community's activity in one partition, for all members whose accounts are there. */
enum err activity_send_to(struct command_context *ctx, unsigned partition, const struct activity *activity) MUST_USE;

/* ---- reading ---- */

struct activity_head {
    struct fieldset set;
    int64_t newest, dropped; /* cursors, which rise within a partition; 0: none */
    struct id sent;          /* the newest `at` that this partition has sent */
};
/* All zero if there is none. */
enum err activity_head_load(struct rows *rows, struct activity_head *out) MUST_USE;
/* The audience's first activity after *cursor, which moves there. Errors: ERR_NOT_FOUND. */
enum err activity_next(struct rows *rows, struct id audience, uint64_t *cursor, struct activity *out) MUST_USE;
/* Whether a cursor that this partition gave out has expired, or was undone by a restore. */
bool activity_cursor_is_lost(struct rows *rows, const struct activity_head *head, uint64_t cursor);
/* Moves any number back to the nearest cursor that this partition gave out. */
enum err activity_cursor_at(struct rows *rows, const struct activity_head *head, uint64_t *cursor) MUST_USE;
/* The id that is touched when a community has an activity for the accounts of a partition. */
struct id activity_watch_id(struct id space, unsigned partition);

/* ---- see struct kind ---- */

enum err activities_take(struct command_context *ctx, struct id nobody, struct bytes data);
enum err activities_forget(struct command_context *ctx, struct id account, unsigned limit,
                           unsigned *out_erased) MUST_USE;
enum err activities_check(struct rows *rows) MUST_USE;
enum err activities_repair(struct rows *rows) MUST_USE;

#endif
