/* Finds the changes of some channels in a partition's message log (log.c). For a remote partition the leader does that,
 * so that the other channels' changes do not cross the network. */
#ifndef BELFRY_ACTORS_MESSAGES_LOG_FILTER_H
#define BELFRY_ACTORS_MESSAGES_LOG_FILTER_H

#include "actors/hint.h"
#include "actors/messages/live.h"

enum {
    CHANGE_BATCH_MAX = 256,
    LOG_SCAN_ROWS = 1024, /* of a local log, in one read of a stream */
    CHANNEL_FILTER_BYTES = 1024
};

/* A Bloom filter of channels, so a scan may also return changes of others. Its hash is part of the peer protocol. */
struct channel_filter {
    size_t len; /* a power of two */
    uint8_t bits[CHANNEL_FILTER_BYTES];
};

/* Returns the `len` that suits so many channels. */
size_t channel_filter_size(size_t channels);
void channel_filter_init(struct channel_filter *filter, size_t channels);
void channel_filter_add(struct channel_filter *filter, struct id channel);
void channel_filter_of(struct channel_filter *filter, const struct id *channels, size_t len);

/* What a feed has brought with a change (log_feed.h), from the snapshot whose log ends at `as_of`. */
struct fed_message {
    struct id as_of;
    uint64_t rights_number;
    struct bytes row;
    int64_t read_ms;      /* when the leader read it, by this worker's clock */
    int64_t members;      /* of the community or conversation */
    struct bytes details; /* may be empty (message_details.h) */
};

/* All wanted changes after some position and up to `reached`, in order. */
struct change_batch {
    struct id reached;
    bool has_more; /* the log may go on after `reached` */
    bool is_fed;   /* `messages` is filled in */
    size_t len;
    struct news changes[CHANGE_BATCH_MAX];
    const struct fed_message *messages[CHANGE_BATCH_MAX]; /* NULL: read the rows. They last for this read */
};

static inline void change_batch_init(struct change_batch *batch, struct id after)
{
    batch->reached = after;
    batch->has_more = batch->is_fed = false;
    batch->len = 0;
}

/* Reads at most `rows_max` rows; a NULL filter matches all. A missed row ends the scan, so `reached` is right even
 * then. */
enum err log_filter_scan(struct rows *rows, struct id after, const struct channel_filter *filter, unsigned rows_max,
                         struct change_batch *out) MUST_USE;
/* Has the leader scan, and fetches what a stream reads to deliver the changes. The batch is empty unless the result is
 * PART_READY. */
enum part_status log_filter_fetch(struct rows *rows, struct id after, const struct channel_filter *filter,
                                  struct change_batch *out);

enum err probe_log_filter(const struct probe *probe, const struct hint *hint);
enum err probe_change(const struct probe *probe, const struct hint *hint);

#endif
