/* Keeps the tails up with local logs, and chooses where a stream reads.
 *
 * A run that misses a row is discarded, but what it has added to a tail stays. So only what is true despite a miss is
 * added: the rows that a scan has read. */
#include "actors/messages/log_reader.h"

#include "actors/messages/log_tail.h"
#include "node/base/memo.h"

enum { HINTED_CHANGES = 32 };

static struct id earlier_of(struct id a, struct id b)
{
    return id_less(a, b) ? a : b;
}

/* ---- a local log ---- */

static enum err find_newest(struct query_context *ctx, struct rows *rows, unsigned partition, struct id *out)
{
    const uint8_t key[] = {'n', (uint8_t)(partition >> 8), (uint8_t)partition};
    struct bytes known;
    if (memo_find(ctx->stream->memo, bytes_of(key, sizeof key), &known)) {
        memcpy(out->b, known.ptr, sizeof out->b);
        return OK;
    }
    TRY(message_log_newest(rows, partition, out));
    memo_add(ctx->stream->memo, bytes_of(key, sizeof key), id_bytes(out));
    return OK;
}

static enum err scan_own(struct rows *rows, const struct log_request *request, unsigned rows_max,
                         struct change_batch *out)
{
    struct channel_filter filter;
    channel_filter_of(&filter, request->channels, request->len);
    return log_filter_scan(rows, request->after, &filter, rows_max, out);
}

static enum err read_local(struct query_context *ctx, struct rows *rows, const struct log_request *request,
                           const struct tail_listener *listener, struct change_batch *out)
{
    struct id newest;
    bool has_more = false;
    TRY(find_newest(ctx, rows, id_partition(request->after), &newest));
    if (id_ms(newest) == 0) {
        return OK; /* the log is empty, or its page was missed */
    }
    partition_tail_start(listener->tail, newest);
    if (id_less(partition_tail_end(listener->tail), newest)) {
        TRY(log_filter_scan(rows, partition_tail_end(listener->tail), partition_tail_filter(listener->tail),
                            LOG_SCAN_ROWS, out));
        for (size_t i = 0; i < out->len; i++) {
            partition_tail_add(listener->tail, &out->changes[i], NULL);
        }
        partition_tail_advance(listener->tail, out->reached);
        has_more = out->has_more;
    }
    if (!partition_tail_covers(listener, request->after)) {
        return scan_own(rows, request, LOG_SCAN_ROWS, out);
    }
    partition_tail_collect(listener, request->after, earlier_of(partition_tail_end(listener->tail), newest), NULL, out);
    out->has_more |= has_more;
    return OK;
}

/* ---- a remote log ---- */

/* Names the messages that the feed has not brought. All listeners of a channel give the same hints. */
static void hint_changes(struct rows *rows, const struct change_batch *batch)
{
    for (size_t i = 0; i < batch->len && i < HINTED_CHANGES; i++) {
        if (batch->messages[i] == NULL) {
            HINT(rows, PROBE_CHANGE, .id = batch->changes[i].change);
        }
    }
}

/* Returns false if the listener must scan. If the feed is broken, it first takes what the tail has, so that it scans
 * little. */
static bool read_feed(const struct feed_reader *feeds, struct rows *rows, const struct log_request *request,
                      struct change_batch *out)
{
    struct tail_listener listener;
    if (!partition_tail_follow(feeds->tails, request->channels, request->len, &listener) ||
        !partition_tail_carries(&listener, feeds) || !partition_tail_covers(&listener, request->after)) {
        return false;
    }
    const struct id end = partition_tail_end(listener.tail);
    const bool is_live = partition_tail_is_live(listener.tail, feeds->now_ms);
    if (!is_live && !id_less(request->after, end)) {
        return false;
    }
    partition_tail_collect(&listener, request->after, end, feeds, out);
    hint_changes(rows, out);
    out->has_more |= !is_live;
    return true;
}

/* For a leader that cannot filter: the log's rows come with the messages of the channels that woke the stream. */
static enum err read_remote_rows(struct rows *rows, const struct log_request *request, struct change_batch *out)
{
    /* Without a time the stream may be opening, and has yet to fetch where the log ends. */
    for (size_t i = 0; i < request->len && id_ms(request->after) > 0; i++) {
        if (request->is_woken[i]) {
            HINT(rows, PROBE_NEWS, .id = request->channels[i], .from = request->after);
        }
    }
    return scan_own(rows, request, CHANGE_BATCH_MAX, out);
}

static enum err read_remote(struct query_context *ctx, struct rows *rows, const struct log_request *request,
                            struct change_batch *out)
{
    struct channel_filter filter;
    if (ctx->stream->first_reply != NULL) { /* an opening stream fetches the log's end anyway */
        struct id newest;
        TRY(message_log_newest(rows, id_partition(request->after), &newest));
        if (!id_less(request->after, newest)) {
            return OK;
        }
    }
    if (ctx->stream->feeds != NULL && read_feed(ctx->stream->feeds, rows, request, out)) {
        return OK;
    }
    channel_filter_of(&filter, request->channels, request->len);
    const enum part_status status = log_filter_fetch(rows, request->after, &filter, out);
    return status == PART_BY_ROWS ? read_remote_rows(rows, request, out) : OK;
}

enum err message_log_read(struct query_context *ctx, struct rows *rows, const struct log_request *request,
                          struct change_batch *out)
{
    struct tail_listener listener;
    change_batch_init(out, request->after);
    if (rows_are_remote(rows)) {
        return read_remote(ctx, rows, request, out);
    }
    bool has_tail = ctx->stream->tails != NULL &&
                    partition_tail_follow(ctx->stream->tails, request->channels, request->len, &listener);
    return has_tail ? read_local(ctx, rows, request, &listener, out) : scan_own(rows, request, LOG_SCAN_ROWS, out);
}
