/* Requests the parts of a query, with the caller's blocks. */
#include "actors/shared/part.h"

#include "actors/shared/blocks.h"
#include "actors/versions.h"

const struct field part_request_fields[] = {FIELD_INT(1, part_request, version, 0, UINT8_MAX, 0),
                                            FIELD_INT(2, part_request, known, 0, UINT8_MAX, 0),
                                            FIELD_BOOL(3, part_request, has_blocked, 0),
                                            FIELD_BLOB(4, part_request, blocked, 0),
                                            FIELD_BLOB(5, part_request, args, 0),
                                            FIELDS_END};

/* Remote blocks look empty in the query's first run, which is right for most callers and saves them a round trip. For
 * the others the next run makes a different request, so it cannot find the unfiltered result. */
static void add_blocked(struct query_context *ctx, struct part_request *request)
{
    if (ctx->blocked == NULL) {
        ctx->blocked = arena_zalloc(ctx->arena, sizeof *ctx->blocked);
        ctx->blocked->is_complete = blocks_list(ctx, &ctx->blocked->ids) == OK;
    }
    if (ctx->blocked->is_complete) {
        request->has_blocked = true;
        request->blocked = ctx->blocked->ids;
    }
}

enum part_status part_fetch(struct query_context *ctx, unsigned partition, struct bytes args, struct bytes *out)
{
    struct rows *rows = ctx->rows(ctx, partition);
    if (rows == NULL || rows->ops->compute == NULL) {
        return PART_BY_ROWS;
    }
    struct part_request request = {.set.has = field_bit(ARRAY_LEN(part_request_fields) - 1) - 1,
                                   .version = version_own(),
                                   .known = ctx->known,
                                   .args = args};
    if (ctx->reads_blocks && partition != id_partition(ctx->caller.account)) {
        add_blocked(ctx, &request);
    }
    struct buf packed = {0};
    field_pack(&packed, part_request_fields, &request);
    enum part_status status = rows->ops->compute(rows, PROBE_NONE, buf_bytes(&packed), out);
    buf_free(&packed);
    return status;
}

enum err part_fetch_all(struct query_context *ctx, unsigned first, struct bytes **out)
{
    enum err err = OK;
    *out = ctx->may_fetch_parts ? arena_zalloc(ctx->arena, (ctx->partitions + 1) * sizeof **out) : NULL;
    for (unsigned partition = first; *out != NULL && partition <= ctx->partitions; partition++) {
        if (part_fetch(ctx, partition, BYTES_NONE, &(*out)[partition]) == PART_MISSED) {
            err = ERR_NOT_FOUND;
        }
    }
    return err;
}

void part_return(struct query_context *ctx, struct bytes result, unsigned items)
{
    buf_add_bytes(&ctx->part->result->bytes, result);
    ctx->part->result->items = items;
    ctx->part->returns++;
}
