/* Queries and streams that a worker runs, in its own snapshot. Long queries run elsewhere (long_queries.h). */
#ifndef BELFRY_QUERY_H
#define BELFRY_QUERY_H

#include "node/core/node.h"

/* Gives the rows of a partition, which may be remote or guarded, or NULL for the plain ones of the snapshot. */
struct remote_rows {
    struct rows *(*find)(void *data, unsigned partition);
    void *data;
};

/* first, last: the partitions that the query may read. They must be up to date. */
enum err query_run(struct node_worker *worker, const struct op *op, const struct caller *caller, const void *in,
                   struct arena *arena, unsigned first, unsigned last, struct remote_rows remote,
                   struct reply *reply) MUST_USE;
/* Reads the new events of a stream from the open snapshot (op->stream). Between the reads the caller keeps the cursor
 * and memory->place. */
enum err query_stream(struct node_worker *worker, const struct op *op, const struct caller *caller, const void *in,
                      struct arena *arena, uint64_t *cursor, struct stream_memory *memory, struct remote_rows remote,
                      size_t room, struct buf *out) MUST_USE;
/* The first events of a stream, and its place in reply->cursor. `stale`: as in struct stream_memory. */
enum err query_stream_first(struct node_worker *worker, const struct op *op, const struct caller *caller,
                            const void *in, struct arena *arena, uint64_t *cursor, uint64_t stale,
                            struct remote_rows remote, struct reply *reply) MUST_USE;

/* May a query read this partition that was made sure to have all that is committed from `first` to `last`? Also that of
 * the caller's account, as it stands here: whom he blocks is there (actors/shared/blocks.h). */
static inline bool query_may_read(const struct query_context *ctx, unsigned first, unsigned last, unsigned partition)
{
    bool own = !id_is_none(ctx->caller.account) && partition == id_partition(ctx->caller.account);
    return own || (partition >= first && partition <= last);
}

/* The rows of a partition that the query may not read. An id from a client can name any number: where that is no data
 * partition, nothing is found. Any other such read is a bug, and fails the query. */
struct rows *query_refused_rows(const struct query_context *ctx, unsigned partition);

#endif
