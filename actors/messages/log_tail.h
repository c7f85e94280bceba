/* Tails: a worker's index of the recent changes of the channels that its streams follow.
 *
 * A partition has one log for all its channels. If each listener read it, a message would cost every listener of the
 * partition a row. Instead the worker reads it once (log_reader.h), and files the changes by channel.
 *
 * Invariant: for each followed channel, the tail has every row of the log after the channel's start and up to the
 * tail's end. It may also have rows that the log has lost since, and rows that a reader's snapshot does not show yet.
 * Forgetting a change moves its channel's start, so a listener that is behind scans the log itself, and loses nothing.
 */
#ifndef BELFRY_ACTORS_MESSAGES_LOG_TAIL_H
#define BELFRY_ACTORS_MESSAGES_LOG_TAIL_H

#include "actors/messages/log_filter.h"

enum {
    TAIL_CHANGES_MAX = 16384,               /* of a worker; then the oldest is forgotten */
    TAIL_CHANNELS_MAX = 1 << 18,            /* of a worker; listeners of further ones scan the log */
    TAIL_IDLE_MS = 2 * LIMIT_STREAM_BEAT_MS /* a channel stays for one or two such periods after its last read */
};

struct partition_tail;
struct tail_channel;

struct log_tails *log_tails_new(void);
void log_tails_free(struct log_tails *tails);
void log_tails_clear(struct log_tails *tails);
/* Forgets idle channels. Call it regularly, between reads. */
void log_tails_expire(struct log_tails *tails, int64_t now_ms);

/* A listener's channels in one partition, for the time of one read. */
struct tail_listener {
    struct partition_tail *tail;
    size_t len;
    struct tail_channel *channels[LIMIT_LIVE_CHANNELS];
};

/* Has the tail follow these channels, of which there is at least one. Returns false if it has no room. */
bool partition_tail_follow(struct log_tails *tails, const struct id *channels, size_t len,
                           struct tail_listener *out) MUST_USE;
/* Starts a new tail at the log's end. Does nothing to one that has started. */
void partition_tail_start(struct partition_tail *tail, struct id newest);
/* Whether the tail has all the listener's changes after that position. */
bool partition_tail_covers(const struct tail_listener *listener, struct id after);
struct id partition_tail_end(const struct partition_tail *tail);
/* Gives the listener's changes between the positions. `until` is at most the tail's end. */
void partition_tail_collect(const struct tail_listener *listener, struct id after, struct id until,
                            struct change_batch *out);

/* The arguments of a scan that extends a tail. Several may be under way, and may return in any order. */
struct tail_scan {
    struct id after;
    uint64_t follows; /* channels that were followed later are not in the filter */
    size_t channels;
    struct channel_filter filter;
};

void partition_tail_plan(const struct partition_tail *tail, struct tail_scan *out);
void partition_tail_extend(struct partition_tail *tail, const struct tail_scan *scan, const struct change_batch *batch);

#endif
