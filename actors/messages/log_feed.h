/* Feeds: a partition's leader sends the changes of its message log to the nodes that follow their channels, with what a
 * stream needs to deliver them. So a listener of a remote partition needs no fetch. This file has the format, and its
 * two ends; node/modules/remote_watch/ decides who gets what.
 *
 * A feed is a sequence of segments. Invariant: a segment has all changes of the subscribed channels between `after` and
 * `reached`, and unless it `restarts`, there were none between the previous segment and `after`. */
#ifndef BELFRY_ACTORS_MESSAGES_LOG_FEED_H
#define BELFRY_ACTORS_MESSAGES_LOG_FEED_H

#include "actors/messages/log_tail.h"

enum { FEED_MESSAGE_BYTES_MAX = 32 << 10 /* a larger message is left to a fetch */ };

struct feed_segment {
    struct fieldset set;
    int64_t partition, term;
    struct id after, reached; /* none: the leader could not read its log, and has nothing to restart with */
    bool restarts;
    struct bytes changes; /* struct feed_change, in the log's order */
    int64_t read_ms;      /* with `changes`: the cluster's time at which the leader read them */
    int64_t age_ms;       /* not sent: the subscriber sets it to the time since then */
};

/* The rows are of the snapshot whose log ends at the segment's `reached`. */
struct feed_change {
    struct fieldset set;
    struct id change, channel;
    struct id message;     /* none: the change creates it, and has its id */
    int64_t rights_number; /* with `row` */
    struct bytes row;      /* of the message; empty: streams fetch it */
    int64_t members;       /* with `row` */
    struct bytes details;  /* struct message_details; empty: streams that need them fetch the message */
};
extern const struct field feed_segment_fields[], feed_change_fields[];

/* Only listeners who block somebody need to know who has reacted. They follow this id beside the channel's. It is part
 * of the peer protocol. */
static inline struct id feed_reactions_id(struct id channel)
{
    channel.b[0] ^= 0x80;
    return channel;
}

/* ---- at the leader ---- */

/* Appends the change with its message and the channel's rights number. Returns false, and appends nothing, if either
 * cannot be read or the message is too large. A text with tags gets its details, and with `wants_reactions` so does a
 * message with reactions. */
bool feed_add_message(struct buf *changes, struct rows *rows, const struct news *news, bool wants_reactions);
void feed_add_ids(struct buf *changes, const struct news *news);
void feed_add_segment(struct buf *segments, struct feed_segment segment);

/* ---- at the subscriber ---- */

/* Extends the partition's tail, if the worker has one. `version` is that of the subscription by which the leader has
 * chosen the changes. A malformed segment breaks the feed. */
void feed_take_segment(struct log_tails *tails, const struct feed_segment *segment, uint64_t version, int64_t now_ms);
/* The log's rows and the messages in the segment. */
size_t feed_count_rows(const struct feed_segment *segment);

#endif
