/* The chat events of an account's stream: its own activities and those of its communities, merged by their cursors.
 * All of them are in the account's partition (actors/events/activity.h). */
#ifndef BELFRY_ACTORS_MESSAGES_ACTIVITY_STREAM_H
#define BELFRY_ACTORS_MESSAGES_ACTIVITY_STREAM_H

#include "actors/events/activity.h"
#include "actors/messages/activity_lanes.h"
#include "actors/messages/messages.h"

enum activity_start {
    ACTIVITY_FROM_NOW,
    ACTIVITY_FROM_CURSOR, /* one that a stream gave out */
    ACTIVITY_FROM_TIME    /* a cursor of the account's event log; 0: the oldest that is kept */
};

/* Where a stream stands. */
struct activity_reader {
    struct activity_lanes lanes;
    uint64_t unlisted;     /* partitions whose communities are not in `spaces` yet (stream_partition_bit) */
    struct bytes channels; /* of the caller's key (stream_scopes.h) */
    struct buf spaces;     /* ids of the account's communities; the caller frees it */
    bool spaces_changed;
    bool is_settled;   /* set by activity_stream_write: nothing waits for another partition */
    bool wants_levels; /* the client has asked for ACTIVITY_LEVEL_CHANGED */
};

/* Finds the account's communities, and settles reader->lanes. *out_gap: activities after them are lost. */
enum err activity_stream_begin(struct query_context *ctx, enum activity_start start, struct activity_reader *reader,
                               bool *out_gap) MUST_USE;
/* Appends the next events (node/base/event_list.h), about `room` bytes at most. Their cursors are lanes. */
enum err activity_stream_write(struct query_context *ctx, struct activity_reader *reader, size_t room,
                               struct buf *out) MUST_USE;
/* Makes the stream watch the reader's communities. */
void activity_stream_watch(struct query_context *ctx, const struct activity_reader *reader);

/* Appends the data of the caller's event for an activity, and names the event. Errors: ERR_NOT_FOUND, there is none. */
enum err activity_event(struct query_context *ctx, const struct activity *activity, const char **out_name,
                        struct buf *out) MUST_USE;

/* The channel or conversation that an activity is about. Errors: ERR_NOT_FOUND, there is none. */
enum err activity_subject(struct query_context *ctx, const struct activity *activity, struct id *out) MUST_USE;

/* The message of an activity, as the caller may see it. Its strings borrow from the row. */
struct activity_message {
    struct message message;
    struct bytes packed;
    struct id space; /* none outside communities */
    bool muted, mentioned;
};
/* The message of a direct message's or a mention's activity, if the caller is to be notified of it: somebody else
 * wrote it, and it is neither muted nor read. Errors: ERR_NOT_FOUND. */
enum err activity_notification(struct query_context *ctx, const struct activity *activity,
                               struct activity_message *out) MUST_USE;

#endif
