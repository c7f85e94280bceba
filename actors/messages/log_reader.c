/* Keeps the tails up with local and remote logs, and chooses where a stream reads.
 *
 * A run that misses a row is discarded, but what it has added to a tail stays. So only what is true despite a miss is
 * added: the rows that a scan has read, and a leader's result. */
#include "actors/messages/log_reader.h"

#include "actors/features.h"
#include "actors/messages/log_tail.h"
#include "node/base/memo.h"

enum {
    HINTED_CHANGES = 32,
    SHIPPED_CHANNELS_MAX = 1024 /* a fuller filter has so many false matches that their messages would cost too much */
};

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
        struct tail_scan scan;
        partition_tail_plan(listener->tail, &scan);
        TRY(log_filter_scan(rows, scan.after, &scan.filter, LOG_SCAN_ROWS, out));
        partition_tail_extend(listener->tail, &scan, out);
        has_more = out->has_more;
    }
    if (!partition_tail_covers(listener, request->after)) {
        return scan_own(rows, request, LOG_SCAN_ROWS, out);
    }
    partition_tail_collect(listener, request->after, earlier_of(partition_tail_end(listener->tail), newest), out);
    out->has_more |= has_more;
    return OK;
}

/* ---- a remote log ---- */

/* The scan that extends a tail within one generation of views. Its arguments are kept until its result is there: other
 * generations move the tail meanwhile, and a question that changed with it might never find its result. */
struct shared_scan {
    struct tail_scan plan;
    enum { SCAN_ASKED, SCAN_HAS_MORE, SCAN_COMPLETE } state;
    struct id until; /* the tail has the changes up to here, and the views show them */
};

static struct shared_scan *open_scan(struct buf *scans, const struct partition_tail *tail)
{
    for (size_t at = 0; at < scans->len; at += sizeof(struct shared_scan)) {
        struct shared_scan *scan = (struct shared_scan *)(void *)(scans->ptr + at);
        if (id_partition(scan->plan.after) == id_partition(partition_tail_end(tail))) {
            return scan;
        }
    }
    struct shared_scan added = {.state = SCAN_ASKED};
    partition_tail_plan(tail, &added.plan);
    buf_add(scans, &added, sizeof added);
    return (struct shared_scan *)(void *)(scans->ptr + scans->len - sizeof added);
}

static bool ships_messages(const struct shared_scan *scan)
{
    return scan->plan.channels <= SHIPPED_CHANNELS_MAX;
}

/* Names the messages that the scan does not bring. All listeners of a channel give the same hints. */
static void hint_changes(struct rows *rows, const struct shared_scan *scan, const struct change_batch *batch)
{
    for (size_t i = 0; i < batch->len && i < HINTED_CHANGES; i++) {
        if (!ships_messages(scan) || !id_less(scan->plan.after, batch->changes[i].change)) {
            HINT(rows, PROBE_CHANGE, .id = batch->changes[i].change);
        }
    }
}

/* Fetches the new messages of the channels that woke the stream in the scan's round trip. */
static void prefetch_woken(struct rows *rows, const struct log_request *request, struct id after,
                           struct change_batch *scratch)
{
    struct channel_filter filter;
    for (size_t i = 0; i < request->len; i++) {
        if (request->is_woken[i]) {
            channel_filter_of(&filter, &request->channels[i], 1);
            (void)log_filter_fetch(rows, after, &filter, true, scratch);
        }
    }
}

static enum part_status extend_remote(struct rows *rows, struct partition_tail *tail, struct shared_scan *scan,
                                      struct change_batch *scratch)
{
    enum part_status status =
        log_filter_fetch(rows, scan->plan.after, &scan->plan.filter, ships_messages(scan), scratch);
    if (status == PART_READY) {
        partition_tail_extend(tail, &scan->plan, scratch);
        scan->until = earlier_of(scratch->reached, scratch->newest);
        scan->state = scratch->has_more ? SCAN_HAS_MORE : SCAN_COMPLETE;
    }
    return status;
}

/* Returns false if the listener must scan for itself. */
static bool read_remote_tail(struct query_context *ctx, struct rows *rows, const struct log_request *request,
                             const struct tail_listener *listener, struct change_batch *out)
{
    struct shared_scan *scan = open_scan(ctx->stream->tail_scans, listener->tail);
    if (scan->state == SCAN_HAS_MORE && !id_less(request->after, scan->until)) {
        partition_tail_plan(listener->tail, &scan->plan);
        scan->state = SCAN_ASKED;
    }
    if (scan->state == SCAN_ASKED && !id_less(request->after, scan->until)) {
        partition_tail_collect(listener, request->after,
                               earlier_of(partition_tail_end(listener->tail), scan->plan.after), out);
        hint_changes(rows, scan, out);
        enum part_status status = extend_remote(rows, listener->tail, scan, out);
        if (status == PART_MISSED && !ships_messages(scan) && ctx->stream->woken != UINT64_MAX) {
            prefetch_woken(rows, request, scan->plan.after, out);
        }
        if (status != PART_READY || !partition_tail_covers(listener, request->after)) {
            change_batch_init(out, request->after);
            return status == PART_MISSED;
        }
    }
    if (id_less(partition_tail_end(listener->tail), scan->until)) {
        return false; /* the tail has expired and started again since the scan */
    }
    partition_tail_collect(listener, request->after, scan->until, out);
    hint_changes(rows, scan, out);
    out->has_more |= scan->state != SCAN_COMPLETE;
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

/* `listener` may be NULL. */
static enum err read_remote(struct query_context *ctx, struct rows *rows, const struct log_request *request,
                            const struct tail_listener *listener, struct change_batch *out)
{
    struct channel_filter filter;
    if (ctx->stream->first_reply != NULL) { /* an opening stream fetches the log's end anyway */
        struct id newest;
        TRY(message_log_newest(rows, id_partition(request->after), &newest));
        if (!id_less(request->after, newest)) {
            return OK;
        }
    }
    if (listener != NULL && partition_tail_covers(listener, request->after) &&
        read_remote_tail(ctx, rows, request, listener, out)) {
        return OK;
    }
    channel_filter_of(&filter, request->channels, request->len);
    enum part_status status = log_filter_fetch(rows, request->after, &filter, true, out);
    if (status == PART_READY && listener != NULL) {
        partition_tail_start(listener->tail, out->newest);
    }
    return status == PART_BY_ROWS ? read_remote_rows(rows, request, out) : OK;
}

enum err message_log_read(struct query_context *ctx, struct rows *rows, const struct log_request *request,
                          struct change_batch *out)
{
    struct tail_listener listener;
    change_batch_init(out, request->after);
    if (rows_are_remote(rows) && ctx->known < QUERY_PARTS_SINCE) {
        return read_remote_rows(rows, request, out);
    }
    bool has_tail = ctx->stream->tails != NULL &&
                    partition_tail_follow(ctx->stream->tails, request->channels, request->len, &listener);
    if (rows_are_remote(rows)) {
        return read_remote(ctx, rows, request, has_tail ? &listener : NULL, out);
    }
    return has_tail ? read_local(ctx, rows, request, &listener, out) : scan_own(rows, request, LOG_SCAN_ROWS, out);
}
