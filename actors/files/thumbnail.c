/* A small JPEG that lists show in place of an image. The uploader makes it, because the server decodes no images. It is
 * a part of the file's row, so it has the file's readers and lifetime. */
#include "actors/files/inner.h"
#include "actors/files/jpeg.h"

const struct field file_thumbnail_fields[] = {FIELD_BLOB(1, upload_in, body, LIMIT_THUMBNAIL_BYTES),
                                              FIELD_ID(2, upload_in, id, FIELD_QUERY | FIELD_REQUIRED), FIELDS_END};

enum err file_thumbnail_reduce(struct command_context *ctx, const void *raw, struct reply *reply)
{
    const struct upload_in *in = raw;
    struct file file;
    TRY(file_find_own(ctx->rows, ctx->arena, in->id, &ctx->caller, &file));
    if (FILE_HAS(&file, received) || !id_is_none(file.message)) {
        return ERR_CONFLICT;
    }
    if (!bytes_start_with(file.type, BYTES_LIT("image/"))) {
        return reply_invalid(reply, "id", "not_a_picture", "Only an image can have a thumbnail");
    }
    if ((int64_t)in->body.len > file.size / LIMIT_THUMBNAIL_SHARE) {
        return reply_invalid(reply, "Content-Length", "too_large",
                             "A thumbnail can have at most a quarter of its image's bytes");
    }
    FILE_SET(&file, thumbnail, in->body);
    return file_store(ctx->rows, &file);
}

static enum err clean_and_send(struct procedure *p)
{
    const struct upload_in *in = p->in;
    struct upload_in *command = p->state;
    const char *type = file_sniff(in->body);
    enum jpeg_place place = JPEG_SEGMENTS;
    struct buf cleaned = {0};
    if (!id_is_placed(in->id, p->partitions)) {
        return ERR_NOT_FOUND;
    }
    if (type == NULL || strcmp(type, "image/jpeg") != 0) {
        return reply_invalid(p->reply, "body", "not_a_picture", "A thumbnail must be a JPEG image");
    }
    (void)jpeg_clean(&place, in->body, &cleaned);
    *command = *in;
    FIELD_SET(file_thumbnail_fields, command, struct upload_in, body, arena_copy(p->arena, buf_bytes(&cleaned)));
    buf_free(&cleaned);
    procedure_command(p, KIND_FILES, FILES_SET_THUMBNAIL, (struct address){id_partition(in->id), id_bytes(&in->id)},
                      command, true);
    return OK;
}

const struct step file_thumbnail_steps[] = {
    {"command", clean_and_send, false}, {"answer", procedure_answer, false}, {0}};

void file_answer_thumbnail(const struct file *file, struct reply *reply)
{
    reply->type = "image/jpeg";
    reply->tag = tag_of(id_bytes(&file->id), file->thumbnail);
    buf_add_bytes(&reply->body, file->thumbnail);
    buf_add_lit(&reply->headers, "X-Content-Type-Options: nosniff\r\nContent-Security-Policy: sandbox\r\n");
}
