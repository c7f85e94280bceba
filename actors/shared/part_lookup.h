/* Lookups: the second round of a list whose items depend on other partitions than their own.
 *
 * A part (part.h) reads one partition, but a topic has counters in several. So the parts return unfinished items, and
 * the entry node merges them. It then sends each partition the keys that the merged page needs from it. These arrive
 * as the arguments of another part of the same query, so the list's own parts must have none.
 *
 * Invariant: the same function computes a value at a leader and from rows, so the result is the same at every node. */
#ifndef BELFRY_ACTORS_SHARED_PART_LOOKUP_H
#define BELFRY_ACTORS_SHARED_PART_LOOKUP_H

#include "actors/shared/part.h"

/* Appends the key's value to `out`, or nothing. */
typedef enum err (*lookup_function)(struct rows *rows, struct bytes key, struct buf *out);

struct part_lookup {
    struct query_context *ctx;
    lookup_function function;
    struct lookup_batch *batches; /* by partition; arena memory */
};

struct part_lookup lookup_open(struct query_context *ctx, lookup_function function);
/* Returns where lookup_run will put the value. The key must live until then. */
const struct bytes *lookup_add(struct part_lookup *lookup, unsigned partition, struct bytes key);
/* Errors: ERR_NOT_FOUND, some values have not arrived, so the query will run again; those of the function. */
enum err lookup_run(struct part_lookup *lookup) MUST_USE;

/* At a leader, the query begins with: if (lookup_is_requested(ctx)) return lookup_respond(ctx, function); */
static inline bool lookup_is_requested(const struct query_context *ctx)
{
    return ctx->part != NULL && ctx->part->args.len > 0;
}
enum err lookup_respond(struct query_context *ctx, lookup_function function) MUST_USE;

/* Takes the first item off the body of a page (reply_item), and unpacks it. Errors: ERR_INTERNAL, ERR_CORRUPT. */
enum err lookup_next_item(struct bytes *body, const struct field *fields, void *out) MUST_USE;

#endif
