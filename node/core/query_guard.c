/* Traps, logs and counts the failed checks of queries. */
#include "node/core/query_guard.h"

#include "node/base/check_trap.h"
#include "node/base/last_words.h"
#include "node/base/memo.h"
#include "node/core/metrics.h"
#include "node/core/module.h"

struct guarded_query {
    const struct op *op;
    struct query_context *ctx;
    const void *in;
    struct reply *reply;
    enum err err;
};

struct guarded_stream {
    const struct op *op;
    struct query_context *ctx;
    const void *in;
    uint64_t cursor;
    size_t room;
    struct buf *out;
    enum err err;
};

static struct log *own_log;
static _Atomic uint64_t failures;

static void run_query(void *data)
{
    struct guarded_query *query = data;
    query->err = query->op->query(query->ctx, query->in, query->reply);
}

enum err query_guard_run(const struct op *op, struct query_context *ctx, const void *in, struct reply *reply)
{
    struct guarded_query query = {op, ctx, in, reply, OK};
    if (LIKELY(check_trap_run(run_query, &query))) {
        return query.err;
    }
    reply_close(reply);
    return ERR_INTERNAL;
}

static void run_stream(void *data)
{
    struct guarded_stream *stream = data;
    stream->err = stream->op->stream(stream->ctx, stream->in, &stream->cursor, stream->room, stream->out);
}

enum err query_guard_stream(const struct op *op, struct query_context *ctx, const void *in, uint64_t *cursor,
                            size_t room, struct buf *out)
{
    struct guarded_stream stream = {op, ctx, in, *cursor, room, out, OK};
    if (LIKELY(check_trap_run(run_stream, &stream))) {
        *cursor = stream.cursor;
        return stream.err;
    }
    memo_clear(ctx->stream->memo); /* the worker's other streams share it */
    out->len = 0;
    return ERR_INTERNAL;
}

static void report(const char *text)
{
    atomic_fetch_add(&failures, 1);
    log_failed_check(own_log, "internal error in a query", text);
}

static void run(struct node *node)
{
    own_log = node->log;
    check_trap_set_reporter(report);
}

static void write_metrics(struct node *node, struct buf *out)
{
    (void)node;
    metrics_single(out, "belfry_query_check_failures_total", "counter",
                   "Failed assertions in queries, which the node has survived. Each is a bug.",
                   (double)atomic_load(&failures));
}

struct module query_guard_module = {.run = run, .metrics = write_metrics};
