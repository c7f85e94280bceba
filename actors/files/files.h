/* Files that people send with their messages. files.md has routes, tables and invariants. The rows say what a file is
 * and whose; its bytes lie in a plain file on each node (node/modules/files/files.h).
 *
 * A file belongs to a channel, and its row is in the channel's partition. First only its owner sees it. Then one
 * message of that channel shows it, and from then on it goes the way of that message: who may see the message gets the
 * file (actors/messages/file.c), and it is erased with the message. */
#ifndef BELFRY_ACTORS_FILES_H
#define BELFRY_ACTORS_FILES_H

#include "actors/files/gps.h"
#include "actors/kind.h"

extern const struct kind files_kind;
extern const struct table files_tables[];

/* Never reused. */
enum { KIND_FILES = 9 };
enum {
    TABLE_FILE = 130,          /* file: struct file */
    TABLE_FILE_BY_OWNER = 131, /* owner | file */
    TABLE_FILE_LOOSE = 132,    /* file: no message shows it yet */
    TABLE_FILE_BYTES = 133,    /* owner: how many bytes his files have here (actors/shared/quota.h) */
    TABLE_FILE_LOG = 134,      /* change; value: the file that came or went lately, for the nodes' disks */
    TABLE_PICTURE = 135        /* subject | one byte, enum picture; value: the file */
};

/* A picture that stands for somebody or something: an account, a community, a webhook. Its file belongs to that subject
 * as to a channel, and no message shows it. Who may know of the subject may see it. */
enum picture { PICTURE_PROFILE, PICTURE_ICON, PICTURE_BANNER, PICTURE_WEBHOOK };
extern const char *const picture_names[];
/* In the subject's partition. ERR_NOT_FOUND: it has none. */
enum err picture_find(struct rows *rows, struct id subject, enum picture picture, struct id *out_file) MUST_USE;
/* The same for the query's caller. ERR_NOT_FOUND also if they may not see it. */
enum err picture_find_seen(struct query_context *ctx, struct id subject, enum picture picture,
                           struct id *out_file) MUST_USE;
/* Erases one picture of a subject that is gone. ERR_NOT_FOUND: it has none. */
enum err picture_erase(struct command_context *ctx, struct id subject) MUST_USE;

struct file {
    struct fieldset set;
    struct id id;
    struct id owner, channel;
    struct id message; /* that shows it; none: only its owner sees it */
    struct bytes name, type;
    int64_t size, created_at;
    struct bytes parts; /* of struct stored_part */
    /* Only while more is to come: how many of the client's bytes are here, and where in a picture they end (jpeg.h).
     * The size is what the client has announced. */
    int64_t received, place;
    struct gps_pending gps;
    int picture;            /* enum picture: it stands for `channel`, and `message` has the same id */
    struct id space;        /* the community against whose quota it counts; none: there is none */
    struct bytes thumbnail; /* a JPEG; empty: there is none */
};
extern const struct field file_fields[];
#define FILE_SET(ptr, member, value) FIELD_SET(file_fields, ptr, struct file, member, value)
#define FILE_HAS(ptr, member) FIELD_HAS(file_fields, ptr, struct file, member)

/* What a message says of a file that it shows. */
struct attachment {
    struct fieldset set;
    struct id id;
    struct bytes name, type;
    int64_t size;
};
extern const struct field attachment_fields[];

/* Strings borrow from the row. Errors: ERR_NOT_FOUND. */
enum err file_find(struct rows *rows, struct id id, struct file *out) MUST_USE;
/* A query answers with the file's bytes. Who may have them is its business. */
void file_answer(struct query_context *ctx, const struct file *file, struct reply *reply);
/* The same with its thumbnail, which it must have. */
void file_answer_thumbnail(const struct file *file, struct reply *reply);

/* A file's address, and what a signed link to it names in its signature. */
#define FILE_PATH "/v1/files/{id}"
enum { FILE_LINK_NAME = 5 + ID_TEXT_BYTES + 1 };
void file_link_name(struct id file, char out[FILE_LINK_NAME]);

/* ---- in the reducers of messages ---- */

/* Appends the attachments (of struct attachment) for a new message of this author that is to show these files: ids, one
 * behind the other. ERR_CONFLICT: one of them is not his, not whole, of another channel, or shown already. */
enum err files_check(struct rows *rows, struct id author, struct id channel, struct bytes ids,
                     struct buf *out_attachments) MUST_USE;
/* After files_check, in the same command: the message shows them. */
enum err files_show(struct command_context *ctx, struct bytes attachments, struct id message) MUST_USE;
/* The message that showed them is gone. */
enum err files_erase(struct command_context *ctx, struct bytes attachments) MUST_USE;

/* ---- a community moves (actors/moves/) ---- */

/* In a reducer: makes room for a file, of which id, channel, space, name, type, size and created_at are set. It is the
 * caller's, who sends its bytes with PUT /v1/files/{id}. Errors: ERR_LIMIT_REACHED. */
enum err file_import_begin(struct command_context *ctx, struct file *file) MUST_USE;
/* May these files (ids, one behind the other) go to the owner? Appends their attachments. ERR_CONFLICT: one is not
 * whole, or is not of this channel. */
enum err files_import_check(struct rows *rows, struct id owner, struct id channel, struct bytes ids,
                            struct buf *out_attachments) MUST_USE;
/* After that, in the same command: they are his; none: nobody's. */
enum err files_import_give(struct command_context *ctx, struct id owner, struct bytes ids) MUST_USE;
/* After that: the file stands for the community that is its channel. */
enum err file_import_picture(struct command_context *ctx, struct id file, enum picture picture) MUST_USE;
/* Erases those of these files that are there. */
enum err files_import_cancel(struct command_context *ctx, struct bytes ids) MUST_USE;

/* ---- operations, as facades, imports and tests request them ---- */

/* In logs for ever: never reused. */
enum files_op {
    FILES_UPLOAD = 1,
    FILES_GO_ON,
    FILES_DELETE,
    FILES_EXPIRE,
    FILES_LINK,
    FILES_PICTURE,
    FILES_ADD = 32,
    FILES_APPEND,
    FILES_DO_DELETE,
    FILES_DO_EXPIRE,
    FILES_RESERVE,
    FILES_RELEASE
};

struct upload_in {
    struct fieldset set;
    struct id id, channel;
    struct bytes name, body;
    int64_t size; /* of the whole file, if more is to follow */
    int64_t at;   /* where in it the body begins */
    int picture;  /* enum picture: of the subject `channel` */
};
extern const struct field file_upload_fields[], file_go_on_fields[];

/* The size of the file in the input of FILES_RESERVE. */
int64_t file_reserved_bytes(const void *in, size_t size);

#endif
