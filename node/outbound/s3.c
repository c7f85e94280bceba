#include "node/outbound/s3.h"

#include <errno.h>
#include <stdlib.h>

enum { FIRST_PIECE_BYTES = 128 << 10 };

bool s3_is_key(const char *key)
{
    static const char good[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-._~/";
    return key[0] != 0 && key[0] != '/' && key[0] != '.' && strlen(key) < S3_KEY_BYTES && key[strspn(key, good)] == 0 &&
           strstr(key, "//") == NULL && strstr(key, "/.") == NULL;
}

enum err s3_remove(struct s3 *s3, const char *key)
{
    struct s3_request request = {.method = "DELETE", .key = key};
    enum err err = s3_send(s3, &request);
    /* Storages differ in the status for an object under Object Lock. */
    bool is_refused = request.status == 400 || request.status == 405 || request.status == 409;
    s3_request_close(&request);
    if (err == ERR_IO && is_refused) {
        return ERR_FORBIDDEN;
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

/* No character that s3_is_key allows needs escaping in XML. */
enum err s3_remove_many(struct s3 *s3, const char *prefix, struct bytes names)
{
    struct buf body = {0};
    char checksum[64];
    buf_add_lit(&body, "<Delete xmlns=\"http://s3.amazonaws.com/doc/2006-03-01/\">");
    for (size_t at = 0; at < names.len; at += strlen((const char *)names.ptr + at) + 1) {
        buf_printf(&body, "<Object><Key>%s%s</Key></Object>", prefix, (const char *)names.ptr + at);
    }
    buf_add_lit(&body, "<Quiet>true</Quiet></Delete>");
    s3_format_content_md5(buf_bytes(&body), checksum, sizeof checksum);
    struct s3_request request = {.method = "POST",
                                 .key = "",
                                 .query = BYTES_LIT("delete="),
                                 .headers = {"Content-Type: application/xml", checksum},
                                 .body = buf_bytes(&body)};
    enum err err = s3_send(s3, &request);
    if (err == OK && (!request.xml.is_whole || !s3_xml_root_is(&request.xml, "DeleteResult") ||
                      s3_xml_next(&request.xml, S3_XML_ROOT, S3_XML_ROOT, "Error") != 0)) {
        err = s3_refuse(s3, "the storage did not confirm the deletion of all objects");
    }
    s3_request_close(&request);
    buf_free(&body);
    return err;
}

enum err s3_probe(struct s3 *s3, const char *key, enum s3_presence *out)
{
    struct s3_request request = {.method = "GET", .key = key, .range_bytes = 1}; /* HEAD would get no error code */
    enum err err = s3_send(s3, &request);
    const char *code = s3_xml_text(&request.xml, S3_XML_ROOT, "Code");
    if (err == OK || request.status == 416 || strcmp(code, "InvalidObjectState") == 0) { /* or empty, or archived */
        *out = S3_PRESENT;
        err = OK;
    } else if (err == ERR_NOT_FOUND) {
        *out = S3_ABSENT;
        err = OK;
    } else if (err == ERR_FORBIDDEN || (request.status == 404 && strcmp(code, "NoSuchBucket") != 0)) {
        *out = S3_UNKNOWN;
        err = OK;
    }
    s3_request_close(&request);
    return err;
}

/* ---- reading ---- */

struct download {
    struct s3 *s3;
    char key[S3_KEY_BYTES],
        same[S3_ETAG_BYTES + 16]; /* same: the condition that it is still the object that was opened */
    uint64_t size, next;          /* of the object; where the next piece begins */
    struct buf piece;
    size_t taken; /* of the piece */
};

static enum err next_piece(struct download *download, size_t bytes)
{
    bool is_first = download->next == 0;
    struct s3_request request = {.method = "GET",
                                 .key = download->key,
                                 .headers = {download->same[0] == 0 ? NULL : download->same},
                                 .range_from = download->next,
                                 .range_bytes = bytes,
                                 .answer = download->piece};
    enum err err = s3_send(download->s3, &request);
    download->piece = request.answer;
    download->taken = 0;
    s3_xml_close(&request.xml);
    if (is_first && request.status == 416) {
        err = s3_refuse(download->s3, "the object is empty");
    } else if (err == ERR_PRECONDITION_FAILED || (err == OK && !is_first && request.size != download->size)) {
        err = s3_refuse(download->s3, "the object was replaced while it was read: try again");
    }
    if (err != OK) {
        download->piece.len = 0; /* an error's body is no part of the object */
        return err;
    }
    download->size = request.size;
    download->next += download->piece.len;
    if (request.etag[0] != 0 && strncmp(request.etag, "W/", 2) != 0) { /* a weak ETag never matches */
        (void)snprintf(download->same, sizeof download->same, "If-Match: %s", request.etag);
    }
    return OK;
}

static ssize_t give_read(void *cookie, char *to, size_t len)
{
    struct download *download = cookie;
    if (download->taken == download->piece.len) {
        if (download->next >= download->size) {
            return 0;
        }
        if (next_piece(download, S3_PART_BYTES) != OK) {
            errno = EIO;
            return -1;
        }
    }
    size_t left = download->piece.len - download->taken, now = len < left ? len : left;
    memcpy(to, download->piece.ptr + download->taken, now);
    download->taken += now;
    return (ssize_t)now;
}

static int end_download(void *cookie)
{
    struct download *download = cookie;
    buf_free(&download->piece);
    free(download);
    return 0;
}

enum err s3_download(struct s3 *s3, const char *key, FILE **out)
{
    return s3_download_ahead(s3, key, FIRST_PIECE_BYTES, out); /* some read no more */
}

enum err s3_download_ahead(struct s3 *s3, const char *key, size_t first_bytes, FILE **out)
{
    const cookie_io_functions_t functions = {.read = give_read, .close = end_download};
    struct download *download = mem_zalloc(sizeof *download);
    download->s3 = s3;
    (void)snprintf(download->key, sizeof download->key, "%s", key);
    enum err err = next_piece(download, first_bytes);
    if (err != OK) {
        (void)end_download(download);
        return err;
    }
    *out = fopencookie(download, "r", functions);
    CHECK(*out != NULL);
    return OK;
}
