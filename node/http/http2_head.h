/* Converts between the fields of HTTP/2 and the text of an HTTP/1.1 head. Requests of both versions thus pass the same
 * parser, with the same checks and limits. */
#ifndef BELFRY_HTTP_HTTP2_HEAD_H
#define BELFRY_HTTP_HTTP2_HEAD_H

#include "node/http/server.h"

/* The fields of a request, while they arrive. All zero: there are none yet. */
struct http2_head {
    struct buf method, path, authority, cookies, lines;
};

/* Adds a field that nghttp2 has validated, so neither part has a CR or an LF. Fields beyond LIMIT_HEAD_BYTES are
 * dropped; the text is then too long for the parser. */
void http2_head_add(struct http2_head *head, struct bytes name, struct bytes value);
/* Appends the request line, the header lines and the empty line. */
void http2_head_write(const struct http2_head *head, struct buf *out);
/* Frees the fields, and leaves the head all zero. */
void http2_head_close(struct http2_head *head);

/* The fields of a response. They point into the struct itself and into the reply, so it must not be copied. */
struct http2_fields {
    struct buf list; /* of nghttp2_nv */
    char status[4], length[21], hsts[32];
};

/* has_length: the response is not a stream without a known end. hsts_s 0: no Strict-Transport-Security. The caller
 * frees out->list. */
void http2_response_fields(const struct http_reply *reply, bool has_length, const char *date, int64_t hsts_s,
                           struct http2_fields *out);

#endif
