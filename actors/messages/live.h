/* Where a live client stands. Its cursor is text: a number for its account's event log; behind a dash, one for the
 * activities, once the account's partition has any; and one for each partition that has a channel of its, behind dots.
 * A number of a partition is the beginning of an id in the partition's log (log.c): time, partition, and the place
 * within the time. During an outage the activities have several numbers (activity_lanes.h). */
#ifndef BELFRY_ACTORS_MESSAGES_LIVE_H
#define BELFRY_ACTORS_MESSAGES_LIVE_H

#include "actors/messages/limits.h"
#include "actors/messages/messages.h"

enum { POSITION_BYTES = 12, POSITION_CHARS = 16 };

/* The newest id of the partition's log, or the last one that was dropped; of a partition without any: before all. */
enum err message_log_newest(struct rows *rows, unsigned partition, struct id *out) MUST_USE;
/* The last one that was dropped for its age; none: none was. */
enum err message_log_dropped(struct rows *rows, struct id *out) MUST_USE;

/* A row of the log. */
struct news {
    struct id change, channel, message;
};

/* Appends the first part of the cursor of a stream that the caller would begin now. */
enum err position_add_account(struct query_context *ctx, struct buf *out) MUST_USE;
void position_add(struct buf *out, struct id at);
/* The greatest id of that number. Errors: ERR_INVALID_CURSOR. */
enum err position_parse(struct bytes text, unsigned partitions, struct id *out) MUST_USE;

/* GET /v1/events: the account's events, and what happens in channels. */
struct live_in {
    struct fieldset set;
    struct bytes cursor;
    struct bytes channels; /* ids, with commas between them; behind each may stand a dot and a list's position */
    bool notifications;    /* adds the event notifications.changed */
    bool rereads; /* no field: the caller renders the events from rows, so permissions must come from those too */
};
extern const struct field message_live_in_fields[];
bool message_live_watches(const void *in, size_t n, struct id *out);
enum err message_live_stream(struct query_context *ctx, const void *in, uint64_t *cursor, size_t room,
                             struct buf *out) MUST_USE;

#endif
