/* Tails: a worker's index of the recent changes of the channels that its streams follow.
 *
 * A partition has one log for all its channels. If each listener read it, a message would cost every listener of the
 * partition a row. Instead the worker reads a local log once (log_reader.h), gets a remote one from its leader's feed
 * (log_feed.h), and files the changes by channel. One struct log_tails has either local or remote partitions.
 *
 * Invariant: for each followed channel, the tail has every row of the log after the channel's start and up to the
 * tail's end. It may also have rows that the log has lost since, and rows that a reader's snapshot does not show yet.
 * Forgetting a change moves its channel's start, so a listener that is behind scans the log itself, and loses nothing.
 */
#ifndef BELFRY_ACTORS_MESSAGES_LOG_TAIL_H
#define BELFRY_ACTORS_MESSAGES_LOG_TAIL_H

#include "actors/messages/log_filter.h"

enum {
    TAIL_CHANGES_MAX = 16384,                /* of a worker; then the oldest is forgotten */
    TAIL_CHANNELS_MAX = 1 << 18,             /* of a worker; listeners of further ones scan the log */
    TAIL_IDLE_MS = 2 * LIMIT_STREAM_BEAT_MS, /* a channel stays for one or two such periods after its last read */
    FED_MESSAGE_MS = 500,    /* after the leader read it; then streams fetch it, and see later changes */
    FED_BYTES_MAX = 4 << 20, /* of a worker's messages; then the oldest is forgotten */
    FEED_SILENT_MS = 3000    /* a feed without a segment for so long may be behind */
};

struct partition_tail;
struct tail_channel;

struct log_tails *log_tails_new(void);
void log_tails_free(struct log_tails *tails);
void log_tails_clear(struct log_tails *tails);
/* Forgets idle channels and old messages. Call it regularly, between reads. */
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
/* NULL: the worker follows none of the partition's channels. */
struct partition_tail *log_tails_find(struct log_tails *tails, unsigned partition);
/* Whether the tail has all the listener's changes after that position. */
bool partition_tail_covers(const struct tail_listener *listener, struct id after);
struct id partition_tail_end(const struct partition_tail *tail);

/* ---- extending ---- */

/* Starts a new tail at the log's end. Does nothing to one that has started. */
void partition_tail_start(struct partition_tail *tail, struct id newest);
/* The channels to scan a local log for. */
const struct channel_filter *partition_tail_filter(const struct partition_tail *tail);
/* Moves the end to this change, unless it is there or further. No change of a followed channel lies between the two.
 * The message may be NULL, and is copied. It replaces the one that an earlier change has brought. */
void partition_tail_add(struct partition_tail *tail, const struct news *news, const struct fed_message *message);
/* The same without a change. */
void partition_tail_advance(struct partition_tail *tail, struct id reached);

/* ---- feeds ---- */

/* A segment that begins at `after` has arrived. If the feed was broken and has skipped changes, the tail starts again
 * there. */
void partition_tail_resume(struct partition_tail *tail, struct id after, uint64_t version, int64_t now_ms);
/* The tail keeps what it has, but the log may have gone on. */
void partition_tail_break(struct partition_tail *tail);
/* Counts the changes that were added. */
uint64_t log_tails_arrivals(const struct log_tails *tails);

/* How one read of a stream may use the tails of remote partitions. */
struct feed_reader {
    struct log_tails *tails;
    int64_t now_ms;
    /* Values of log_tails_arrivals. The read's views were begun at `visible`, so they are at least as new as the
     * changes up to there, and later ones must wait. The stream was last held back by its client at `held`, so it does
     * not use the messages up to there: it reads them and its permissions as they are now. */
    uint64_t visible, held;
    /* The version of the subscription since which the channel's changes are asked for; 0: they are not. */
    uint64_t (*subscribed_since)(void *data, struct id channel);
    void *data;
};

/* Whether the feed carries all the listener's channels. Ask before partition_tail_covers: a channel that it has begun
 * to carry starts at the tail's end. */
bool partition_tail_carries(const struct tail_listener *listener, const struct feed_reader *reader);
/* Whether each further change will arrive, with or before its touch. */
bool partition_tail_is_live(const struct partition_tail *tail, int64_t now_ms);

/* ---- reading ---- */

/* Gives the listener's changes between the positions. `until` is at most the tail's end. `reader` is NULL for a local
 * partition. */
void partition_tail_collect(const struct tail_listener *listener, struct id after, struct id until,
                            const struct feed_reader *reader, struct change_batch *out);

#endif
