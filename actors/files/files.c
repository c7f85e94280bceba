#include "actors/files/files.h"

#include "actors/files/inner.h"

#define IN(table, type) .in = table, .in_size = sizeof(struct type)
static const struct op ops[] = {
    {FILES_UPLOAD, OP_PROCEDURE, OP_RAW, ROLE_USER, 201, "upload_file", METHOD_POST, "/v1/files",
     "Upload a file for a message", IN(file_upload_fields, upload_in), .out = file_fields,
     .state_size = sizeof(struct upload_state), .steps = file_upload_steps, .completion = COMPLETION_BY_ALARM,
     .body_max = LIMIT_UPLOAD_BYTES, .scope = NEEDS_CHANNELS_WRITE},
    {FILES_GO_ON, OP_PROCEDURE, OP_RAW, ROLE_USER, 200, "upload_file_part", METHOD_PUT, FILE_PATH,
     "Upload the next part of a file", IN(file_go_on_fields, upload_in), .out = file_fields,
     .state_size = sizeof(struct upload_state), .steps = file_go_on_steps, .body_max = LIMIT_UPLOAD_BYTES,
     .scope = NEEDS_CHANNELS_WRITE},
    {FILES_THUMBNAIL, OP_PROCEDURE, OP_RAW, ROLE_USER, 204, "put_thumbnail", METHOD_PUT, FILE_PATH "/thumbnail",
     "Set the thumbnail of an uploaded image", IN(file_thumbnail_fields, upload_in),
     .state_size = sizeof(struct upload_in), .steps = file_thumbnail_steps, .body_max = LIMIT_THUMBNAIL_BYTES,
     .since = 3, .scope = NEEDS_CHANNELS_WRITE},
    {FILES_DELETE, OP_PROCEDURE, 0, ROLE_USER, 204, "delete_file", METHOD_DELETE, FILE_PATH,
     "Delete a file that is not attached to a message", IN(file_in_fields, file_in), .steps = file_delete_steps,
     .scope = NEEDS_CHANNELS_BOTH},
    {FILES_LINK, OP_PROCEDURE, OP_SECRET, ROLE_USER, 200, "link_file", METHOD_POST, FILE_PATH "/link",
     "Create a signed link to a file, which needs no token", IN(file_in_fields, file_in), .out = file_link_fields,
     .steps = file_link_steps, .scope = NEEDS_CHANNELS_READ},
    {FILES_PICTURE, OP_QUERY, OP_TAGGED, ROLE_USER, 200, "get_picture", METHOD_GET, "/v1/pictures/{id}/{picture}",
     "Get the image of an account, a community or a webhook", IN(picture_in_fields, picture_in), .media = "*/*",
     .also = 206, .address = picture_address, .query = picture_query, .scope = NEEDS_CHANNELS_READ},
    {FILES_PICTURES, OP_QUERY, 0, ROLE_USER, 200, "get_pictures", METHOD_GET, "/v1/pictures/{id}",
     "Get the file ids of the images that an account, a community or a webhook has", IN(pictures_in_fields, picture_in),
     .out = pictures_fields, .address = picture_address, .query = pictures_query, .scope = NEEDS_CHANNELS_READ},
    {FILES_EXPIRE, OP_PROCEDURE, .name = "expire", .steps = files_expire_steps},

    {FILES_RESERVE, OP_COMMAND, .name = "reserve", IN(file_add_fields, file_add_in), .reduce = file_reserve_reduce,
     .growth = {USAGE_FILES, file_reserved_bytes}},
    {FILES_RELEASE, OP_COMMAND, .flags = OP_WHEN_FULL, .name = "release", IN(file_in_fields, file_in),
     .reduce = file_release_reduce},
    {FILES_ADD, OP_COMMAND, .name = "add", IN(file_add_fields, file_add_in), .out = file_fields,
     .reduce = file_add_reduce},
    {FILES_APPEND, OP_COMMAND, .name = "append", IN(file_append_fields, file_append_in), .out = file_fields,
     .reduce = file_append_reduce},
    {FILES_DO_DELETE, OP_COMMAND, .flags = OP_WHEN_FULL, .name = "do_delete", IN(file_in_fields, file_in),
     .reduce = file_delete_reduce},
    {FILES_DO_EXPIRE, OP_COMMAND, .flags = OP_WHEN_FULL, .name = "do_expire", IN(file_expire_fields, file_in),
     .reduce = files_expire_reduce, .background = {.pages_each = 3}},
    {FILES_SET_THUMBNAIL, OP_COMMAND, .name = "set_thumbnail", IN(file_thumbnail_fields, upload_in),
     .reduce = file_thumbnail_reduce, .since = 3},
    {0}};

static const struct alarm alarms[] = {{"expire", FILES_EXPIRE, files_expire_due}, {0}};

/* What is known of each file; the bytes are at GET /v1/files/{id}. */
static enum err export_file(struct query_context *ctx, struct rows *rows, struct bytes rest, struct bytes value,
                            struct bytes *out_packed)
{
    (void)ctx;
    (void)value;
    return rows_get(rows, TABLE_FILE, rest, out_packed);
}

static const struct export_part exports[] = {{"file", TABLE_FILE_BY_OWNER, file_fields, export_file}, {0}};

const struct kind files_kind = {.id = KIND_FILES,
                                .name = "files",
                                .tables = files_tables,
                                .ops = ops,
                                .alarms = alarms,
                                .forget = files_forget,
                                .exports = exports,
                                .check = files_check_rows,
                                .repair = files_repair};
