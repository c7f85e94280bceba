/* Declarations that the files of this kind share. */
#ifndef BELFRY_ACTORS_FILES_INNER_H
#define BELFRY_ACTORS_FILES_INNER_H

#include "actors/files/files.h"
#include "actors/files/limits.h"
#include "actors/files/sniff.h"
#include "actors/services/file_part.h"
#include "actors/spaces/spaces.h"

/* ---- record.c ---- */

/* Appends what a message says of the file. */
void file_attach(const struct file *file, struct buf *attachments);
/* Its owner and its community have so many more bytes, or fewer. */
enum err file_count(struct rows *rows, const struct file *file, int64_t by) MUST_USE;
/* Writes a new file with all its rows. */
enum err file_add(struct command_context *ctx, const struct file *file) MUST_USE;
/* Writes a file that had another size before. */
enum err file_change(struct command_context *ctx, const struct file *file, int64_t before) MUST_USE;
/* If all that was announced is here, the file is whole from now on. */
void file_end_upload(struct file *file);
/* The caller's own file; of arena memory. Errors: ERR_NOT_FOUND. */
enum err file_find_own(struct rows *rows, struct arena *arena, struct id id, const struct caller *caller,
                       struct file *out) MUST_USE;
/* The bytes of all parts; UINT64_MAX: they are malformed. */
uint64_t file_parts_size(struct bytes parts);
enum err file_erase(struct command_context *ctx, const struct file *file) MUST_USE;

/* ---- picture.c ---- */

/* May the caller choose the subject's picture? Errors: ERR_NOT_FOUND, ERR_FORBIDDEN. */
enum err picture_check(struct rows *rows, const struct caller *caller, struct id subject, enum picture picture,
                       unsigned known) MUST_USE;
/* A new file becomes the subject's picture; the one before is erased. */
enum err picture_show(struct command_context *ctx, struct file *file) MUST_USE;
/* A file is erased that was a picture. */
enum err picture_forget(struct rows *rows, const struct file *file) MUST_USE;
enum err pictures_check(struct rows *rows) MUST_USE;
enum err pictures_repair(struct rows *rows) MUST_USE;
struct picture_in {
    struct fieldset set;
    struct id id;
    int picture;
};
extern const struct field picture_in_fields[];
enum err picture_address(const struct caller *caller, const void *in, struct arena *arena, unsigned partitions,
                         struct address *out);
enum err picture_query(struct query_context *ctx, const void *in, struct reply *reply);
enum { FILES_PICTURES = 20 }; /* an operation, beside those of enum files_op */
extern const struct field pictures_in_fields[], pictures_fields[];
enum err pictures_query(struct query_context *ctx, const void *in, struct reply *reply);
enum err file_store(struct rows *rows, const struct file *file) MUST_USE; /* record.c */

/* ---- sniff.c ---- */

/* As file_sniff, for a record's type. */
const char *file_type(struct bytes type);

/* ---- upload.c ---- */

struct file_add_in {
    struct fieldset set;
    struct bytes file; /* struct file, packed */
    int64_t quota;     /* FILES_RESERVE: the bytes that the owner may have here */
    int64_t space_quota;
};
extern const struct field file_add_fields[];
struct file_append_in {
    struct fieldset set;
    struct id id;
    int64_t at, read, place;
    struct bytes parts;
    struct gps_pending gps;
};
extern const struct field file_append_fields[];
struct file_in {
    struct fieldset set;
    struct id id;
};
struct upload_state {
    struct file file;
    struct bytes rest; /* that is still to be kept */
    int64_t read;      /* bytes of the body that count as received */
    struct file_part part;
    struct stored_part parts[LIMIT_UPLOAD_BYTES / LIMIT_FILE_PART_BYTES + 1];
    size_t parts_len;
    struct file_add_in add;
    struct file_append_in append;
    struct file_in release;
    enum err failed; /* why the file that was reserved did not come */
};
extern const struct step file_upload_steps[], file_go_on_steps[];
enum err file_reserve_reduce(struct command_context *ctx, const void *in, struct reply *reply);
enum err file_release_reduce(struct command_context *ctx, const void *in, struct reply *reply);
enum err file_add_reduce(struct command_context *ctx, const void *in, struct reply *reply);
enum err file_append_reduce(struct command_context *ctx, const void *in, struct reply *reply);

/* ---- thumbnail.c ---- */

enum { FILES_THUMBNAIL = 21, FILES_SET_THUMBNAIL = 48 }; /* operations, beside those of enum files_op */
extern const struct field file_thumbnail_fields[];
extern const struct step file_thumbnail_steps[];
enum err file_thumbnail_reduce(struct command_context *ctx, const void *in, struct reply *reply);

/* ---- erase.c ---- */

extern const struct field file_in_fields[], file_expire_fields[];
extern const struct step file_delete_steps[], files_expire_steps[];
enum err file_delete_reduce(struct command_context *ctx, const void *in, struct reply *reply);
int64_t files_expire_due(struct rows *rows);
enum err files_expire_reduce(struct command_context *ctx, const void *in, struct reply *reply);
enum err files_forget(struct command_context *ctx, struct id account, unsigned limit, unsigned *out_erased);

/* ---- link.c ---- */

struct file_link {
    struct fieldset set;
    struct bytes url;
    int64_t expires_at;
};
extern const struct field file_link_fields[];
extern const struct step file_link_steps[];

/* ---- check.c ---- */

enum err files_check_rows(struct rows *rows, struct arena *arena);
enum err files_repair(struct rows *rows);

#endif
