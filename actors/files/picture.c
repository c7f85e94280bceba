/* Pictures that stand for somebody or something. */
#include "actors/auth/visibility.h"
#include "actors/features.h"
#include "actors/files/inner.h"
#include "actors/spaces/record.h"
#include "node/base/walk.h"

const char *const picture_names[] = {"profile", "icon", "banner", "webhook", NULL};
const struct field picture_in_fields[] = {
    FIELD_ID(1, picture_in, id, FIELD_QUERY | FIELD_REQUIRED),
    FIELD_ENUM(2, picture_in, picture, picture_names, FIELD_QUERY | FIELD_REQUIRED), FIELDS_END};

/* ---- the rows ---- */

struct picture_key {
    uint8_t b[sizeof(struct id) + 1];
};

static struct picture_key picture_key(struct id subject, int picture)
{
    struct picture_key key;
    memcpy(key.b, subject.b, sizeof subject.b);
    key.b[sizeof subject.b] = (uint8_t)picture;
    return key;
}

enum err picture_find(struct rows *rows, struct id subject, enum picture picture, struct id *out)
{
    struct picture_key key = picture_key(subject, (int)picture);
    struct bytes value;
    TRY(rows_get(rows, TABLE_PICTURE, bytes_of(key.b, sizeof key.b), &value));
    TRY(value.len == sizeof out->b ? OK : ERR_CORRUPT);
    memcpy(out->b, value.ptr, sizeof out->b);
    return OK;
}

enum err picture_show(struct command_context *ctx, struct file *file)
{
    struct picture_key key = picture_key(file->channel, file->picture);
    struct id id = file->id, before;
    struct file old;
    enum err err = picture_find(ctx->rows, file->channel, (enum picture)file->picture, &before);
    if (err == OK) {
        TRY(file_find(ctx->rows, before, &old));
        TRY(file_erase(ctx, &old));
    }
    TRY(err == ERR_NOT_FOUND ? OK : err);
    FILE_SET(file, message, file->channel);
    TRY(file_store(ctx->rows, file));
    TRY(rows_del(ctx->rows, TABLE_FILE_LOOSE, id_bytes(&id)));
    return rows_put(ctx->rows, TABLE_PICTURE, bytes_of(key.b, sizeof key.b), id_bytes(&id));
}

enum err picture_forget(struct rows *rows, const struct file *file)
{
    struct picture_key key = picture_key(file->channel, file->picture);
    return rows_del(rows, TABLE_PICTURE, bytes_of(key.b, sizeof key.b));
}

enum err picture_erase(struct command_context *ctx, struct id subject)
{
    struct walk walk = walk_of(ctx->rows, TABLE_PICTURE, id_bytes(&subject));
    struct bytes rest, value;
    struct file file;
    struct id id;
    TRY(walk_next(&walk, &rest, &value));
    TRY(value.len == sizeof id.b ? OK : ERR_CORRUPT);
    memcpy(id.b, value.ptr, sizeof id.b);
    TRY(file_find(ctx->rows, id, &file));
    return file_erase(ctx, &file);
}

/* Each row leads to its file. */
enum err pictures_check(struct rows *rows)
{
    struct walk files = walk_of(rows, TABLE_FILE, BYTES_NONE);
    struct bytes key, value;
    uint64_t pictures = 0, found;
    enum err err;
    while ((err = walk_next(&files, &key, &value)) == OK) {
        struct file file = {0};
        struct id id;
        TRY(field_unpack(file_fields, value, &file));
        if (FILE_HAS(&file, picture)) {
            err = picture_find(rows, file.channel, (enum picture)file.picture, &id);
            TRY(err == OK && id_eq(id, file.id) ? OK : ERR_CORRUPT);
            pictures++;
        }
    }
    TRY(err == ERR_NOT_FOUND ? OK : err);
    TRY(walk_count(rows, TABLE_PICTURE, BYTES_NONE, &found));
    return found == pictures ? OK : ERR_CORRUPT;
}

enum err pictures_repair(struct rows *rows)
{
    struct walk files = walk_of(rows, TABLE_FILE, BYTES_NONE);
    struct bytes id, value;
    enum err err;
    TRY(walk_erase(rows, TABLE_PICTURE, BYTES_NONE));
    while ((err = walk_next(&files, &id, &value)) == OK) {
        struct file file = {0};
        TRY(field_unpack(file_fields, value, &file));
        if (FILE_HAS(&file, picture)) {
            struct picture_key key = picture_key(file.channel, file.picture);
            TRY(rows_put(rows, TABLE_PICTURE, bytes_of(key.b, sizeof key.b), id_bytes(&file.id)));
        }
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

/* ---- who may choose it, and who sees it ---- */

static enum err find_webhook(struct rows *rows, const struct caller *caller, struct id webhook,
                             struct channel_access *out)
{
    struct channel_webhook found;
    TRY(channel_webhook_find(rows, webhook, &found));
    return channel_access(rows, found.channel, caller, out);
}

enum err picture_check(struct rows *rows, const struct caller *caller, struct id subject, enum picture picture,
                       unsigned known)
{
    struct channel_access access;
    struct standing who;
    if (picture == PICTURE_BANNER && known >= PROFILE_BANNER_SINCE && id_eq(caller->account, subject)) {
        return OK;
    }
    switch (picture) {
    case PICTURE_PROFILE: return id_eq(caller->account, subject) ? OK : ERR_FORBIDDEN;
    case PICTURE_ICON:
    case PICTURE_BANNER: return standing_check(rows, NULL, subject, caller, RIGHT_MANAGE_SPACE, &who);
    case PICTURE_WEBHOOK: break;
    }
    TRY(find_webhook(rows, caller, subject, &access));
    return (access.rights & RIGHT_MANAGE_WEBHOOKS) != 0 ? OK : ERR_FORBIDDEN;
}

/* Whoever may know of the subject. An account's images are withheld as its status is. */
static enum err check_seen(struct rows *rows, const struct caller *caller, struct id subject, enum picture picture)
{
    struct channel_access access;
    struct bytes value;
    struct account account;
    if ((picture == PICTURE_PROFILE || picture == PICTURE_BANNER) && account_find(rows, subject, &account) == OK) {
        bool is_withheld;
        TRY(author_withholds(rows, &account, caller, &is_withheld));
        return is_withheld ? ERR_NOT_FOUND : OK;
    }
    if (picture == PICTURE_WEBHOOK) {
        return find_webhook(rows, caller, subject, &access);
    }
    enum err err = rows_get(rows, TABLE_SPACE_PUBLIC, id_bytes(&subject), &value);
    return err == ERR_NOT_FOUND ? space_find_member(rows, subject, caller->account) : err;
}

enum err picture_find_seen(struct query_context *ctx, struct id subject, enum picture picture, struct id *out)
{
    struct rows *rows = ctx->rows(ctx, id_partition(subject));
    TRY(picture_find(rows, subject, picture, out));
    return check_seen(rows, &ctx->caller, subject, picture);
}

enum err picture_address(const struct caller *caller, const void *raw, struct arena *arena, unsigned partitions,
                         struct address *out)
{
    const struct picture_in *in = raw;
    (void)caller;
    (void)arena;
    return address_of_id(&in->id, partitions, out);
}

enum err picture_query(struct query_context *ctx, const void *raw, struct reply *reply)
{
    const struct picture_in *in = raw;
    struct rows *rows = ctx->rows(ctx, id_partition(in->id));
    struct file file;
    struct id id;
    TRY(check_seen(rows, &ctx->caller, in->id, (enum picture)in->picture));
    TRY(picture_find(rows, in->id, (enum picture)in->picture, &id));
    TRY(file_find(rows, id, &file));
    file_answer(ctx, &file, reply);
    return OK;
}

/* ---- which pictures a subject has ---- */

struct pictures_out {
    struct fieldset set;
    struct id profile, icon, banner, webhook;
};
const struct field pictures_in_fields[] = {FIELD_ID(1, picture_in, id, FIELD_QUERY | FIELD_REQUIRED), FIELDS_END};
const struct field pictures_fields[] = {FIELD_ID(1, pictures_out, profile, 0), FIELD_ID(2, pictures_out, icon, 0),
                                        FIELD_ID(3, pictures_out, banner, 0), FIELD_ID(4, pictures_out, webhook, 0),
                                        FIELDS_NAMED("Pictures")};

static void set_picture(struct pictures_out *out, enum picture picture, struct id file)
{
    switch (picture) {
    case PICTURE_PROFILE: FIELD_SET(pictures_fields, out, struct pictures_out, profile, file); break;
    case PICTURE_ICON: FIELD_SET(pictures_fields, out, struct pictures_out, icon, file); break;
    case PICTURE_BANNER: FIELD_SET(pictures_fields, out, struct pictures_out, banner, file); break;
    case PICTURE_WEBHOOK: FIELD_SET(pictures_fields, out, struct pictures_out, webhook, file); break;
    }
}

/* A subject that the caller may not see looks like one without pictures. */
enum err pictures_query(struct query_context *ctx, const void *raw, struct reply *reply)
{
    const struct picture_in *in = raw;
    struct pictures_out out = {0};
    for (enum picture picture = PICTURE_PROFILE; picture <= PICTURE_WEBHOOK; picture++) {
        struct id file;
        enum err err = picture_find_seen(ctx, in->id, picture, &file);
        if (err == OK) {
            set_picture(&out, picture, file);
        }
        TRY(err == ERR_NOT_FOUND ? OK : err);
    }
    reply_struct(reply, pictures_fields, &out);
    return OK;
}
