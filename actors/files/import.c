/* The files of a community that comes from another cluster. Their bytes come as those of any upload in parts. */
#include "actors/files/inner.h"

static struct id id_at(struct bytes ids, size_t at)
{
    struct id id;
    memcpy(id.b, ids.ptr + at, sizeof id.b);
    return id;
}

/* No quota holds here, but what is counted must stay a number. */
static enum err check_count(struct rows *rows, uint8_t table, struct id who, int64_t more)
{
    int64_t used;
    TRY(quota_used(rows, table, who, &used));
    return more <= INT64_MAX - used ? OK : ERR_LIMIT_REACHED;
}

enum err file_import_begin(struct command_context *ctx, struct file *file)
{
    const char *type = file_type(file->type);
    TRY(check_count(ctx->rows, TABLE_FILE_BYTES, ctx->caller.account, file->size));
    TRY(check_count(ctx->rows, TABLE_SPACE_FILE_BYTES, file->space, file->size));
    FILE_SET(file, type, bytes_str(type == NULL ? "application/octet-stream" : type));
    FILE_SET(file, owner, ctx->caller.account);
    FILE_SET(file, received, 0);
    file_end_upload(file); /* it may be empty */
    return file_add(ctx, file);
}

enum err files_import_check(struct rows *rows, struct id owner, struct id channel, struct bytes ids, struct buf *out)
{
    int64_t size = 0;
    for (size_t at = 0; at + sizeof(struct id) <= ids.len; at += sizeof(struct id)) {
        struct file file;
        enum err err = file_find(rows, id_at(ids, at), &file);
        TRY(err == ERR_NOT_FOUND ? ERR_CONFLICT : err);
        TRY(id_eq(file.channel, channel) && !FILE_HAS(&file, received) ? OK : ERR_CONFLICT);
        file_attach(&file, out);
        size += file.size;
    }
    return check_count(rows, TABLE_FILE_BYTES, owner, size);
}

enum err files_import_give(struct command_context *ctx, struct id owner, struct bytes ids)
{
    for (size_t at = 0; at + sizeof(struct id) <= ids.len; at += sizeof(struct id)) {
        struct file file;
        TRY(file_find(ctx->rows, id_at(ids, at), &file));
        struct id_pair before = id_pair(file.owner, file.id), after = id_pair(owner, file.id);
        struct id from = file.owner;
        FILE_SET(&file, owner, owner);
        TRY(file_store(ctx->rows, &file));
        TRY(quota_count(ctx->rows, TABLE_FILE_BYTES, from, -file.size));
        TRY(quota_count(ctx->rows, TABLE_FILE_BYTES, owner, file.size));
        TRY(rows_del(ctx->rows, TABLE_FILE_BY_OWNER, id_pair_bytes(&before)));
        TRY(rows_put(ctx->rows, TABLE_FILE_BY_OWNER, id_pair_bytes(&after), BYTES_NONE));
    }
    return OK;
}

enum err file_import_picture(struct command_context *ctx, struct id id, enum picture picture)
{
    struct file file = {0};
    struct bytes packed;
    TRY(rows_get(ctx->rows, TABLE_FILE, id_bytes(&id), &packed));
    TRY(field_unpack(file_fields, arena_copy(ctx->arena, packed), &file));
    FILE_SET(&file, picture, (int)picture);
    return picture_show(ctx, &file);
}

enum err files_import_cancel(struct command_context *ctx, struct bytes ids)
{
    for (size_t at = 0; at + sizeof(struct id) <= ids.len; at += sizeof(struct id)) {
        struct file file;
        enum err err = file_find(ctx->rows, id_at(ids, at), &file);
        TRY(err == OK ? file_erase(ctx, &file) : err == ERR_NOT_FOUND ? OK : err);
    }
    return OK;
}
