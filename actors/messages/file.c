/* A file is shown to whoever sees its message, and always to its author. */
#include "actors/files/files.h"
#include "actors/messages/inner.h"

const struct field message_file_in_fields[] = {
    FIELD_ID(1, message_file_in, id, FIELD_QUERY | FIELD_REQUIRED),
    FIELD_STRING(2, message_file_in, link, 1, 0, FIELD_QUERY | FIELD_SECRET), /* signed_link.h has read it */
    {FIELD_AT(TYPE_BOOL, 3, message_file_in, thumbnail, FIELD_QUERY), .since = 3},
    FIELDS_END};

enum err message_file_query(struct query_context *ctx, const void *raw, struct reply *reply)
{
    const struct message_file_in *in = raw;
    struct rows *rows = ctx->rows(ctx, id_partition(in->id));
    struct message message;
    struct file file;
    TRY(file_find(rows, in->id, &file));
    if (id_is_none(file.message)) {
        TRY(id_eq(file.owner, ctx->caller.account) ? OK : ERR_NOT_FOUND);
    } else {
        TRY(message_find_readable_or_own(rows, ctx->arena, &ctx->caller, file.channel, file.message, &message));
    }
    if (FILE_HAS(&file, received)) {
        return reply_limit(reply, ctx->arena, ERR_CONFLICT, "The upload is unfinished: %lld of %lld bytes are stored",
                           (long long)file.received, (long long)file.size);
    }
    if (in->thumbnail && file.thumbnail.len > 0) {
        file_answer_thumbnail(&file, reply);
    } else {
        file_answer(ctx, &file, reply);
    }
    return OK;
}
