/* Gives a stream the next changes of its channels in one partition, in the cheapest way: from the worker's tail if the
 * stream is current (log_tail.h), and else by a scan of its own (log_filter.h). */
#ifndef BELFRY_ACTORS_MESSAGES_LOG_READER_H
#define BELFRY_ACTORS_MESSAGES_LOG_READER_H

#include "actors/messages/log_filter.h"

struct log_request {
    struct id after;
    size_t len; /* at least 1 */
    struct id channels[LIMIT_LIVE_CHANNELS];
    bool is_woken[LIMIT_LIVE_CHANNELS]; /* only for hints */
};

/* The batch has nothing that is newer than `rows`. It may have changes of other channels, and changes that the log has
 * lost since, so look each one up before delivering it, unless it comes with its message. */
enum err message_log_read(struct query_context *ctx, struct rows *rows, const struct log_request *request,
                          struct change_batch *out) MUST_USE;

#endif
