/* The rows of TABLE_PUSH_CHANNEL. */
#include "actors/shared/push_channel.h"

#include "actors/shared/packed_row.h"

const struct field push_channel_fields[] = {
    FIELD_ID(1, push_channel, space, 0), FIELD_BLOB(2, push_channel, waiting, 0), FIELD_ID(3, push_channel, message, 0),
    FIELD_ID(4, push_channel, after, 0), FIELDS_END};

enum err push_channel_load(struct command_context *ctx, struct bytes channel, struct push_channel *out)
{
    struct bytes packed;
    *out = (struct push_channel){0};
    TRY(rows_get(ctx->rows, TABLE_PUSH_CHANNEL, channel, &packed));
    return field_unpack(push_channel_fields, arena_copy(ctx->arena, packed), out);
}

enum err push_channel_store(struct rows *rows, struct bytes channel, const struct push_channel *row)
{
    return packed_row_put(rows, TABLE_PUSH_CHANNEL, channel, push_channel_fields, row);
}

struct bytes push_channel_newest(const struct push_channel *row, size_t count)
{
    size_t len = count * sizeof(struct id);
    return row->waiting.len <= len ? row->waiting : bytes_of(row->waiting.ptr + row->waiting.len - len, len);
}

enum err push_channel_add(struct command_context *ctx, struct id space, struct id channel, struct id message)
{
    struct push_channel row;
    struct buf waiting = {0};
    enum err err = push_channel_load(ctx, id_bytes(&channel), &row);
    TRY(err == ERR_NOT_FOUND ? OK : err);
    buf_add_bytes(&waiting, push_channel_newest(&row, LIMIT_PUSH_CHANNEL_WAITING - 1));
    buf_add_bytes(&waiting, id_bytes(&message));
    PUSH_CHANNEL_SET(&row, space, space);
    PUSH_CHANNEL_SET(&row, waiting, buf_bytes(&waiting));
    err = push_channel_store(ctx->rows, id_bytes(&channel), &row);
    buf_free(&waiting);
    return err;
}
