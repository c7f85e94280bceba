/* Objects in a storage with the API of Amazon S3 (AWS itself, MinIO, Ceph and others). Calls block for as long as the
 * storage needs, so no worker may use this: it is for processes of their own (`belfry backup`) and for threads that may
 * wait. Only one thread at a time may use a struct s3.
 *
 * Objects go up in parts, and come down in pieces, of which one at a time is in memory. The storage compares each part
 * with its SHA-256 and MD5. An object gets its name after its last part has arrived.
 *
 * The errors are those of s3_send; s3_why says more. Source: Amazon S3 API Reference, 2006-03-01. */
#ifndef BELFRY_HTTP_S3_H
#define BELFRY_HTTP_S3_H

#include <stdio.h>

#include "node/outbound/s3_request.h"

enum { S3_KEY_BYTES = 1025, S3_PART_BYTES = 8 << 20, S3_PARTS_MAX = 10000, S3_REMOVE_MAX = 1000 };

/* Whether belfry can ask for an object of that name: letters, digits and -._~/ alone. libcurl's versions differ in how
 * they sign other characters. */
bool s3_is_key(const char *key) MUST_USE;

struct s3_range {
    const char *prefix;
    const char *after, *before; /* both excluded; NULL: no bound */
    unsigned enough;            /* no further page is requested after so many objects; 0: no bound */
};
bool s3_range_contains(const struct s3_range *range, const char *key) MUST_USE;
/* Calls each with every object in the range, in the order of their names. */
enum err s3_list(struct s3 *s3, const struct s3_range *range, void (*each)(void *ctx, const char *key, uint64_t bytes),
                 void *ctx) MUST_USE;
/* S3_UNKNOWN: the storage does not tell, for example to credentials that may only write. */
enum s3_presence { S3_ABSENT, S3_PRESENT, S3_UNKNOWN };
enum err s3_probe(struct s3 *s3, const char *key, enum s3_presence *out) MUST_USE;
/* OK also when there was no such object. ERR_FORBIDDEN: the storage refuses it, and may still delete others. */
enum err s3_remove(struct s3 *s3, const char *key) MUST_USE;
/* Deletes up to S3_REMOVE_MAX objects with one request (DeleteObjects). Their keys are the prefix and each of `names`,
 * which end with a zero byte each. After an error some may be left; not all storages have this request. */
enum err s3_remove_many(struct s3 *s3, const char *prefix, struct bytes names) MUST_USE;
/* Writes the header that carries a body's MD5. */
void s3_format_content_md5(struct bytes body, char *out, size_t cap);

/* Stores a small object with one request. It replaces one of that name. */
enum err s3_put(struct s3 *s3, const char *key, struct bytes content) MUST_USE;

struct s3_upload;

/* The size of all parts but the last; some storages want them equal. The object may get twice as long as expected. */
size_t s3_part_bytes(uint64_t expected);
/* Begins to send an object. expected: about how many bytes it will have. may_exist: the storage is asked not to replace
 * an object of that name, and s3_upload_end returns ERR_CONFLICT if there is one. */
enum err s3_upload_new(struct s3 *s3, const char *key, uint64_t expected, bool may_exist,
                       struct s3_upload **out) MUST_USE;
/* What the caller writes here is sent. Only s3_upload_end closes the file. */
FILE *s3_upload_file(struct s3_upload *upload);
/* Frees the upload. If `good` is true and nothing has failed, the object gets its name. Else nothing of it is left.
 * OK means that the storage has confirmed the object. */
enum err s3_upload_end(struct s3_upload *upload, bool good) MUST_USE;
/* OK also when there was no such upload. is_last: as in struct s3_request. */
enum err s3_upload_abort(struct s3 *s3, const char *key, const char *id, bool is_last);
/* Gives up the uploads that others have left unfinished: of all objects whose names begin with the prefix and that
 * is_abandoned selects. Some storages (MinIO) list uploads only if the prefix is the whole name. */
enum err s3_upload_clean(struct s3 *s3, const char *prefix, bool (*is_abandoned)(void *ctx, const char *key),
                         void *ctx) MUST_USE;

/* Opens an object for reading. The caller closes the file, and does so before s3_free. If the object is replaced
 * meanwhile, reading fails. */
enum err s3_download(struct s3 *s3, const char *key, FILE **out) MUST_USE;
/* The same, but it fetches up to `first_bytes` before it returns. */
enum err s3_download_ahead(struct s3 *s3, const char *key, size_t first_bytes, FILE **out) MUST_USE;

#endif
