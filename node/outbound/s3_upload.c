/* Multipart uploads: what is written to a stream goes up in parts, and becomes an object at the end. */
#include <errno.h>
#include <md5.h>
#include <sodium.h>
#include <stdlib.h>

#include "node/outbound/s3.h"

enum {
    TAIL_BYTES = 64,
    /* Assembling the parts "could take several minutes". AWS sends white space meanwhile; others send nothing. */
    COMPLETE_IDLE_MS = 5 * 60 * 1000,
    COMPLETE_DEADLINE_MS = 30 * 60 * 1000
};

/* Without a type libcurl sends that of a form, whose body AWS takes for parameters. */
static const char octet_stream[] = "Content-Type: application/octet-stream", xml[] = "Content-Type: application/xml";

struct s3_upload {
    struct s3 *s3;
    char key[S3_KEY_BYTES];
    char *id;
    bool may_exist; /* there may be an object of that name already */
    struct buf part;
    struct buf manifest; /* the body of the last request: all parts that were sent */
    size_t part_bytes;
    unsigned count;
    uint64_t sent;
    struct buf tail; /* the last bytes that were sent */
    FILE *file;
    enum err err;
};

size_t s3_part_bytes(uint64_t expected)
{
    return S3_PART_BYTES + (size_t)(expected / (S3_PARTS_MAX / 2));
}

static void add_to_manifest(struct s3_upload *upload, const char *etag)
{
    buf_printf(&upload->manifest, "<Part><PartNumber>%u</PartNumber><ETag>", upload->count);
    for (; *etag != 0; etag++) {
        if (strchr("&<>", *etag) != NULL) {
            buf_printf(&upload->manifest, "&#%d;", *etag);
        } else {
            buf_add_char(&upload->manifest, *etag);
        }
    }
    buf_add_lit(&upload->manifest, "</ETag></Part>");
}

/* A bucket with Object Lock requires this header. Of the checksums that satisfy it, all storages know this one. */
void s3_format_content_md5(struct bytes body, char *out, size_t cap)
{
    MD5_CTX md5;
    uint8_t digest[MD5_DIGEST_LENGTH];
    char base64[sodium_base64_ENCODED_LEN(MD5_DIGEST_LENGTH, sodium_base64_VARIANT_ORIGINAL)];
    MD5Init(&md5);
    if (body.len > 0) {
        MD5Update(&md5, body.ptr, body.len);
    }
    MD5Final(digest, &md5);
    (void)sodium_bin2base64(base64, sizeof base64, digest, sizeof digest, sodium_base64_VARIANT_ORIGINAL);
    (void)snprintf(out, cap, "Content-MD5: %s", base64);
}

enum err s3_put(struct s3 *s3, const char *key, struct bytes content)
{
    char checksum[64];
    s3_format_content_md5(content, checksum, sizeof checksum);
    struct s3_request request = {.method = "PUT", .key = key, .headers = {octet_stream, checksum}, .body = content};
    enum err err = s3_send(s3, &request);
    if (err == OK && request.etag[0] == 0) {
        err = s3_refuse(s3, "the storage did not confirm the object: its response has no ETag");
    }
    s3_request_close(&request);
    return err;
}

static enum err send_part(struct s3_upload *upload)
{
    const struct bytes part = buf_bytes(&upload->part);
    struct buf query = {0};
    char checksum[64];
    if (++upload->count > S3_PARTS_MAX) {
        return s3_refuse(upload->s3, "the state grew too fast for the parts of this upload: try again");
    }
    buf_printf(&query, "partNumber=%u", upload->count);
    s3_query_add(&query, "uploadId", upload->id);
    s3_format_content_md5(part, checksum, sizeof checksum);
    struct s3_request request = {.method = "PUT",
                                 .key = upload->key,
                                 .query = buf_bytes(&query),
                                 .headers = {octet_stream, checksum},
                                 .body = part};
    enum err err = s3_send(upload->s3, &request);
    if (err == OK && request.etag[0] == 0) {
        err = s3_refuse(upload->s3, "the storage did not confirm a part: its response has no ETag");
    }
    add_to_manifest(upload, request.etag);
    s3_request_close(&request);
    buf_free(&query);
    if (part.len > 0) {
        size_t len = part.len < TAIL_BYTES ? part.len : TAIL_BYTES;
        upload->tail.len = 0;
        buf_add(&upload->tail, part.ptr + part.len - len, len);
    }
    upload->sent += part.len;
    upload->part.len = 0;
    return err;
}

/* The stream's write function: 0 is an error. */
static ssize_t take_written(void *cookie, const char *from, size_t len)
{
    struct s3_upload *upload = cookie;
    for (size_t at = 0; at < len && upload->err == OK;) {
        size_t room = upload->part_bytes - upload->part.len, now = len - at < room ? len - at : room;
        buf_add(&upload->part, from + at, now);
        at += now;
        if (upload->part.len == upload->part_bytes) {
            upload->err = send_part(upload);
        }
    }
    errno = EIO;
    return upload->err == OK ? (ssize_t)len : 0;
}

enum err s3_upload_new(struct s3 *s3, const char *key, uint64_t expected, bool may_exist, struct s3_upload **out)
{
    struct s3_request request = {
        .method = "POST", .key = key, .query = BYTES_LIT("uploads="), .headers = {octet_stream}};
    enum err err = s3_send(s3, &request);
    const char *id = s3_xml_text(&request.xml, S3_XML_ROOT, "UploadId");
    if (err == OK && id[0] == 0) {
        err = s3_refuse(s3, "the storage gave the upload no id");
    }
    if (err == OK) {
        struct s3_upload *upload = *out = mem_zalloc(sizeof *upload);
        const cookie_io_functions_t functions = {.write = take_written};
        upload->s3 = s3;
        upload->id = mem_copy(id, strlen(id) + 1);
        upload->may_exist = may_exist;
        upload->part_bytes = s3_part_bytes(expected);
        (void)snprintf(upload->key, sizeof upload->key, "%s", key);
        buf_add_lit(&upload->manifest, "<CompleteMultipartUpload xmlns=\"http://s3.amazonaws.com/doc/2006-03-01/\">");
        upload->file = fopencookie(upload, "w", functions);
        CHECK(upload->file != NULL);
    }
    s3_request_close(&request);
    return err;
}

FILE *s3_upload_file(struct s3_upload *upload)
{
    return upload->file;
}

enum err s3_upload_abort(struct s3 *s3, const char *key, const char *id, bool is_last)
{
    struct buf query = {0};
    s3_query_add(&query, "uploadId", id);
    struct s3_request request = {.method = "DELETE", .key = key, .query = buf_bytes(&query), .is_last = is_last};
    enum err err = s3_send(s3, &request);
    s3_request_close(&request);
    buf_free(&query);
    return err == ERR_NOT_FOUND ? OK : err;
}

/* Whether the object is there, with the size and the end of this upload. Another backup of the same state has the same
 * size, but other ciphertext. */
static bool is_stored(const struct s3_upload *upload)
{
    struct s3_request request = {.method = "GET",
                                 .key = upload->key,
                                 .range_from = upload->sent - upload->tail.len,
                                 .range_bytes = upload->tail.len};
    bool is_ours = upload->sent > 0 && s3_send(upload->s3, &request) == OK && request.size == upload->sent &&
                   bytes_eq(buf_bytes(&request.answer), buf_bytes(&upload->tail));
    s3_request_close(&request);
    return is_ours;
}

/* The storage sends status 200 before it assembles the parts, so only the body confirms the object. */
static enum err send_manifest(struct s3_upload *upload, bool is_conditional, bool *out_is_unsupported)
{
    struct buf query = {0};
    s3_query_add(&query, "uploadId", upload->id);
    struct s3_request request = {.method = "POST",
                                 .key = upload->key,
                                 .query = buf_bytes(&query),
                                 .headers = {xml, is_conditional ? "If-None-Match: *" : NULL},
                                 .body = buf_bytes(&upload->manifest),
                                 .idle_ms = COMPLETE_IDLE_MS,
                                 .deadline_ms = COMPLETE_DEADLINE_MS};
    enum err err = s3_send(upload->s3, &request);
    if (err == OK && !(request.xml.is_whole && s3_xml_root_is(&request.xml, "CompleteMultipartUploadResult"))) {
        err = s3_refuse(upload->s3, "the storage did not confirm the object");
    } else if (err == ERR_PRECONDITION_FAILED) {
        (void)s3_refuse(upload->s3, "a backup with that name exists");
        err = ERR_CONFLICT;
    }
    *out_is_unsupported = is_conditional && err != OK && (request.status == 501 || request.status == 400);
    s3_request_close(&request);
    buf_free(&query);
    return err;
}

/* After a failure the object itself decides: an earlier try may have made it, or the response may have been cut. */
static enum err complete(struct s3_upload *upload)
{
    char why[S3_WHY_BYTES];
    bool is_unsupported;
    buf_add_lit(&upload->manifest, "</CompleteMultipartUpload>");
    enum err err = send_manifest(upload, upload->may_exist, &is_unsupported);
    if (is_unsupported) { /* not every storage has conditional writes */
        err = send_manifest(upload, false, &is_unsupported);
    }
    (void)snprintf(why, sizeof why, "%s", s3_why(upload->s3));
    if (err == OK || is_stored(upload)) {
        return OK;
    }
    (void)s3_refuse(upload->s3, why);
    return err;
}

enum err s3_upload_end(struct s3_upload *upload, bool good)
{
    bool flushed = fclose(upload->file) == 0;
    if (good && flushed && upload->err == OK && (upload->part.len > 0 || upload->count == 0)) {
        upload->err = send_part(upload);
    }
    if (good && flushed && upload->err == OK) {
        upload->err = complete(upload);
    }
    enum err err = upload->err != OK || flushed ? upload->err : ERR_IO;
    if (!good || err != OK) {
        (void)s3_upload_abort(upload->s3, upload->key, upload->id, true);
    }
    buf_free(&upload->part);
    buf_free(&upload->manifest);
    buf_free(&upload->tail);
    free(upload->id);
    free(upload);
    return err;
}
