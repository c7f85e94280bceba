/* The record, its indexes, and how a query answers with a file's bytes. */
#include "actors/features.h"
#include "actors/files/inner.h"
#include "actors/files/recovery.h"
#include "actors/shared/quota.h"
#include "node/base/walk.h"

#define SHOWN(type_)                                                                             \
    FIELD_ID(1, type_, id, FIELD_REQUIRED),                                                      \
        FIELD_STRING(2, type_, name, 1, LIMIT_FILE_NAME_BYTES, FIELD_REQUIRED | FIELD_IN_BYTES), \
        FIELD_STRING(3, type_, type, 1, 0, FIELD_REQUIRED), FIELD_INT(4, type_, size, 0, INT64_MAX, FIELD_REQUIRED)
const struct field file_fields[] = {
    SHOWN(file),
    FIELD_ID(5, file, channel, FIELD_REQUIRED),
    FIELD_TIME(6, file, created_at, FIELD_REQUIRED),
    FIELD_ID(7, file, owner, FIELD_HIDDEN),
    FIELD_ID(8, file, message, FIELD_HIDDEN),
    FIELD_BLOB(9, file, parts, 0),
    FIELD_INT(10, file, received, 0, INT64_MAX, 0),
    FIELD_INT(11, file, place, 0, INT64_MAX, FIELD_HIDDEN),
    FIELD_ENUM(12, file, picture, picture_names, 0),
    FIELD_ID(13, file, space, FIELD_HIDDEN),
    {FIELD_AT(TYPE_BYTES, 14, file, thumbnail, FIELD_HIDDEN), .since = 3},
    {FIELD_AT(TYPE_OBJECT, 15, file, gps, FIELD_HIDDEN), .sub = gps_pending_fields, .since = GPS_PENDING_SINCE},
    FIELDS_NAMED("File")};
const struct field attachment_fields[] = {SHOWN(attachment), FIELDS_NAMED("Attachment")};
#define ATTACHMENT_SET(ptr, member, value) FIELD_SET(attachment_fields, ptr, struct attachment, member, value)

enum err file_find(struct rows *rows, struct id id, struct file *out)
{
    struct bytes packed;
    TRY(rows_get(rows, TABLE_FILE, id_bytes(&id), &packed));
    *out = (struct file){0};
    return field_unpack(file_fields, packed, out);
}

enum err file_find_own(struct rows *rows, struct arena *arena, struct id id, const struct caller *caller,
                       struct file *out)
{
    struct bytes packed;
    TRY(rows_get(rows, TABLE_FILE, id_bytes(&id), &packed));
    *out = (struct file){0};
    TRY(field_unpack(file_fields, arena_copy(arena, packed), out));
    return id_eq(out->owner, caller->account) ? OK : ERR_NOT_FOUND;
}

uint64_t file_parts_size(struct bytes parts)
{
    struct stored_part part;
    uint64_t size = 0;
    for (size_t at = 0; at + sizeof part <= parts.len; at += sizeof part) {
        memcpy(&part, parts.ptr + at, sizeof part);
        size += part.len;
    }
    return parts.len % sizeof part == 0 ? size : UINT64_MAX;
}

enum err file_store(struct rows *rows, const struct file *file)
{
    struct buf packed = {0};
    field_pack(&packed, file_fields, file);
    enum err err = rows_put(rows, TABLE_FILE, id_bytes(&file->id), buf_bytes(&packed));
    buf_free(&packed);
    return err;
}

/* ---- the log: by it the nodes learn whose bytes they lack, and whose they may erase ---- */

static enum err add_to_log(struct command_context *ctx, struct id file)
{
    struct id change;
    for (int i = 0; i < LIMIT_FILE_LOG_STEP; i++) {
        enum err err = walk_first_id(ctx->rows, TABLE_FILE_LOG, &change);
        if (err == ERR_NOT_FOUND) {
            break;
        }
        TRY(err);
        if (id_ms(change) > ctx->order_ms - LIMIT_FILE_LOG_MS) {
            break;
        }
        TRY(rows_del(ctx->rows, TABLE_FILE_LOG, id_bytes(&change)));
    }
    change = context_new_id(ctx);
    return rows_put(ctx->rows, TABLE_FILE_LOG, id_bytes(&change), id_bytes(&file));
}

/* ---- writing ---- */

enum err file_count(struct rows *rows, const struct file *file, int64_t by)
{
    TRY(quota_count(rows, TABLE_FILE_BYTES, file->owner, by));
    return quota_count(rows, TABLE_SPACE_FILE_BYTES, file->space, by);
}

enum err file_add(struct command_context *ctx, const struct file *file)
{
    struct id_pair owned = id_pair(file->owner, file->id);
    TRY(file_store(ctx->rows, file));
    TRY(rows_put(ctx->rows, TABLE_FILE_BY_OWNER, id_pair_bytes(&owned), BYTES_NONE));
    TRY(rows_put(ctx->rows, TABLE_FILE_LOOSE, id_bytes(&file->id), BYTES_NONE));
    TRY(file_count(ctx->rows, file, file->size));
    return FILE_HAS(file, received) ? OK : add_to_log(ctx, file->id);
}

enum err file_change(struct command_context *ctx, const struct file *file, int64_t before)
{
    TRY(file_store(ctx->rows, file));
    TRY(file_count(ctx->rows, file, file->size - before));
    return FILE_HAS(file, received) ? OK : add_to_log(ctx, file->id);
}

void file_end_upload(struct file *file)
{
    if (file->received == file->size) {
        FILE_SET(file, size, (int64_t)file_parts_size(file->parts));
        FIELD_CLEAR(file_fields, file, struct file, received);
        FIELD_CLEAR(file_fields, file, struct file, place);
        FIELD_CLEAR(file_fields, file, struct file, gps);
    }
}

enum err file_erase_rows(struct rows *rows, const struct file *file)
{
    struct id_pair owned = id_pair(file->owner, file->id);
    struct id id = file->id;
    bool loose = id_is_none(file->message);
    TRY(file_count(rows, file, -file->size));
    TRY(rows_del(rows, TABLE_FILE_BY_OWNER, id_pair_bytes(&owned)));
    TRY(loose ? rows_del(rows, TABLE_FILE_LOOSE, id_bytes(&id)) : OK);
    TRY(FILE_HAS(file, picture) ? picture_forget(rows, file) : OK);
    return rows_del(rows, TABLE_FILE, id_bytes(&id));
}

enum err file_erase(struct command_context *ctx, const struct file *file)
{
    TRY(file_erase_rows(ctx->rows, file));
    return add_to_log(ctx, file->id);
}

/* ---- messages that show files ---- */

/* Whether an earlier id of the list is the same. */
static bool is_repeated(struct bytes ids, size_t at)
{
    for (size_t i = 0; i < at; i += sizeof(struct id)) {
        if (memcmp(ids.ptr + i, ids.ptr + at, sizeof(struct id)) == 0) {
            return true;
        }
    }
    return false;
}

void file_attach(const struct file *file, struct buf *attachments)
{
    struct attachment attachment = {0};
    ATTACHMENT_SET(&attachment, id, file->id);
    ATTACHMENT_SET(&attachment, name, file->name);
    ATTACHMENT_SET(&attachment, type, file->type);
    ATTACHMENT_SET(&attachment, size, file->size);
    field_objects_add(attachments, attachment_fields, &attachment);
}

enum err files_check(struct rows *rows, struct id author, struct id channel, struct bytes ids, struct buf *out)
{
    for (size_t at = 0; at + sizeof(struct id) <= ids.len; at += sizeof(struct id)) {
        struct file file;
        struct id id;
        memcpy(id.b, ids.ptr + at, sizeof id.b);
        enum err err = file_find(rows, id, &file);
        TRY(err == ERR_NOT_FOUND ? ERR_CONFLICT : err);
        if (!id_eq(file.owner, author) || !id_eq(file.channel, channel) || !id_is_none(file.message) ||
            FILE_HAS(&file, received) || is_repeated(ids, at)) {
            return ERR_CONFLICT;
        }
        file_attach(&file, out);
    }
    return OK;
}

enum err files_show(struct command_context *ctx, struct bytes attachments, struct id message)
{
    struct bytes item;
    while (field_objects_next(&attachments, &item)) {
        struct attachment attachment = {0};
        struct file file;
        TRY(field_unpack(attachment_fields, item, &attachment));
        TRY(file_find(ctx->rows, attachment.id, &file));
        FILE_SET(&file, message, message);
        TRY(file_store(ctx->rows, &file));
        TRY(rows_del(ctx->rows, TABLE_FILE_LOOSE, id_bytes(&attachment.id)));
    }
    return OK;
}

enum err files_erase(struct command_context *ctx, struct bytes attachments)
{
    struct bytes item;
    while (field_objects_next(&attachments, &item)) {
        struct attachment attachment = {0};
        struct file file;
        TRY(field_unpack(attachment_fields, item, &attachment));
        enum err err = file_find(ctx->rows, attachment.id, &file);
        if (err == OK) {
            err = file_erase(ctx, &file);
        }
        TRY(err == ERR_NOT_FOUND ? OK : err); /* it went with its owner's account, or in a restore */
    }
    return OK;
}

/* ---- the answer ---- */

/* Of a header's value (RFC 8187, attr-char), without what separates folders. */
static void add_name(struct buf *out, struct bytes name, bool plain)
{
    static const char others[] = "!#$&+-.^_`|~";
    for (size_t i = 0; i < name.len; i++) {
        uint8_t c = name.ptr[i];
        bool letter = (c >= '0' && c <= '9') || (c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z');
        if (letter || (c != 0 && strchr(others, c) != NULL)) {
            buf_add_char(out, (char)c);
        } else if (plain || c == '/' || c == '\\') {
            buf_add_char(out, '_');
        } else {
            buf_printf(out, "%%%02X", c);
        }
    }
}

void file_answer(struct query_context *ctx, const struct file *file, struct reply *reply)
{
    struct stored_file *stored = arena_zalloc(ctx->arena, sizeof *stored);
    const char *type = file_type(file->type);
    *stored = (struct stored_file){file->id, (uint64_t)file->size, arena_copy(ctx->arena, file->parts)};
    reply->file = stored;
    reply->type = type == NULL ? "application/octet-stream" : type;
    reply->tag = tag_of(id_bytes(&file->id), file->parts);
    buf_add_str(&reply->headers, type == NULL ? "Content-Disposition: attachment" : "Content-Disposition: inline");
    buf_add_lit(&reply->headers, "; filename=\"");
    add_name(&reply->headers, file->name, true);
    buf_add_lit(&reply->headers, "\"; filename*=UTF-8''");
    add_name(&reply->headers, file->name, false);
    buf_add_lit(&reply->headers, "\r\nX-Content-Type-Options: nosniff\r\nContent-Security-Policy: sandbox\r\n");
}

int64_t file_reserved_bytes(const void *in, size_t size)
{
    struct file file = {0};
    (void)size;
    return field_unpack(file_fields, ((const struct file_add_in *)in)->file, &file) == OK ? file.size : 0;
}
