#include "node/exec/reads/query.h"

#include <stdlib.h>

#include "actors/messages/activity_lanes.h"
#include "node/base/empty_rows.h"
#include "node/base/memo.h"
#include "node/core/disabled_operations.h"
#include "node/core/query_guard.h"
#include "node/core/snapshot.h"
#include "node/core/upgrade.h"
#include "node/exec/reads/leaderless.h"
#include "node/partition/partition.h"
#include "node/time/stamp.h"

struct worker_context {
    struct query_context ctx;
    struct node_worker *worker;
    const struct op *op;
    unsigned first, last;
    struct remote_rows remote;
};

struct rows *query_refused_rows(const struct query_context *ctx, unsigned partition)
{
    return partition == 0 || partition > ctx->partitions ? empty_rows() : unreadable_rows();
}

static struct rows *context_rows(struct query_context *ctx, unsigned partition)
{
    const struct worker_context *ours = container_of(ctx, struct worker_context, ctx);
    if (UNLIKELY(!query_may_read(ctx, ours->first, ours->last, partition))) {
        return query_refused_rows(ctx, partition);
    }
    if (query_skips_partition(ours->worker->node, ours->op, ours->first, ours->last, partition)) {
        return NULL;
    }
    struct rows *remote = ours->remote.find(ours->remote.data, partition);
    return remote != NULL ? remote : snapshot_rows(ours->worker, partition);
}

static struct worker_context context_of(struct node_worker *worker, const struct op *op, const struct caller *caller,
                                        struct arena *arena, unsigned first, unsigned last, struct remote_rows remote)
{
    const struct node *node = worker->node;
    struct stamp now = stamp_now(node);
    return (struct worker_context){
        {arena, *caller, now.now_ms, now.wall_ms, node->data_partitions, context_rows, NULL, upgrade_version(node)},
        worker,
        op,
        first,
        last,
        remote};
}

enum err query_run(struct node_worker *worker, const struct op *op, const struct caller *caller, const void *in,
                   struct arena *arena, unsigned first, unsigned last, struct remote_rows remote, struct reply *reply)
{
    struct worker_context ctx = context_of(worker, op, caller, arena, first, last, remote);
    TRY(snapshot_renew(worker));
    ctx.ctx.may_fetch_parts = partitions_any_remote(worker->node);
    return query_guard_run(op, &ctx.ctx, in, reply);
}

enum err query_stream(struct node_worker *worker, const struct op *op, const struct caller *caller, const void *in,
                      struct arena *arena, uint64_t *cursor, struct stream_memory *memory, struct remote_rows remote,
                      size_t room, struct buf *out)
{
    if (operation_is_disabled(op)) {
        return ERR_OPERATION_DISABLED;
    }
    struct worker_context ctx = context_of(worker, op, caller, arena, 0, worker->node->data_partitions, remote);
    if (memory->memo->of != worker->reader_seq || memory->memo->held > LIMIT_MEMO_BYTES) {
        memo_clear(memory->memo);
        memory->memo->of = worker->reader_seq;
    }
    memory->more = false;
    memory->may_extend_cursor = op->tolerates_outages;
    memory->present = worker->present;
    ctx.ctx.stream = memory;
    struct activity activity = {.describe = operation_describe, .subject = op};
    activity_enter(&activity);
    enum err err = query_guard_stream(op, &ctx.ctx, in, cursor, room, out);
    activity_leave(&activity);
    return err;
}

enum err query_stream_first(struct node_worker *worker, const struct op *op, const struct caller *caller,
                            const void *in, struct arena *arena, uint64_t *cursor, uint64_t stale,
                            struct remote_rows remote, struct reply *reply)
{
    TRY(snapshot_renew(worker));
    struct memo *memo = mem_zalloc(sizeof *memo);
    struct stream_memory memory = {.place = &reply->cursor, .memo = memo, .woken = UINT64_MAX, .first_reply = reply};
    memory.stale = memory.leaderless = stale;
    *cursor = STREAM_BEGIN;
    enum err err =
        query_stream(worker, op, caller, in, arena, cursor, &memory, remote, LIMIT_STREAM_BYTES, &reply->body);
    memo_close(memo);
    free(memo);
    return err;
}
