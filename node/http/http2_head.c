/* Writes the fields of a request as an HTTP/1.1 head, and splits the header lines of a response into fields. */
#include "node/http/http2_head.h"

#include <nghttp2/nghttp2.h>
#include <stdio.h>

/* ---- requests ---- */

static void add_line(struct buf *out, struct bytes name, struct bytes value)
{
    buf_add_bytes(out, name);
    buf_add_lit(out, ": ");
    buf_add_bytes(out, value);
    buf_add_lit(out, "\r\n");
}

static void add_pseudo_header(struct http2_head *head, struct bytes name, struct bytes value)
{
    if (bytes_is(name, ":method")) {
        buf_add_bytes(&head->method, value);
    } else if (bytes_is(name, ":path")) {
        buf_add_bytes(&head->path, value);
    } else if (bytes_is(name, ":authority")) {
        buf_add_bytes(&head->authority, value);
    }
}

void http2_head_add(struct http2_head *head, struct bytes name, struct bytes value)
{
    if (head->lines.len + head->cookies.len > LIMIT_HEAD_BYTES) {
        return;
    }
    if (bytes_start_with(name, BYTES_LIT(":"))) {
        add_pseudo_header(head, name, value);
    } else if (bytes_is(name, "cookie")) { /* browsers send a field for each cookie (RFC 9113 section 8.2.3) */
        buf_add_str(&head->cookies, head->cookies.len > 0 ? "; " : "");
        buf_add_bytes(&head->cookies, value);
    } else if (!bytes_is(name, "host") || !bytes_eq(value, buf_bytes(&head->authority))) {
        add_line(&head->lines, name, value); /* a Host that contradicts :authority makes two, which is refused */
    }
}

void http2_head_write(const struct http2_head *head, struct buf *out)
{
    buf_add_bytes(out, buf_bytes(&head->method));
    buf_add_char(out, ' ');
    buf_add_bytes(out, buf_bytes(&head->path));
    buf_add_lit(out, " HTTP/1.1\r\n");
    if (head->authority.len > 0) {
        add_line(out, BYTES_LIT("host"), buf_bytes(&head->authority));
    }
    buf_add_bytes(out, buf_bytes(&head->lines));
    if (head->cookies.len > 0) {
        add_line(out, BYTES_LIT("cookie"), buf_bytes(&head->cookies));
    }
    buf_add_lit(out, "\r\n");
}

void http2_head_close(struct http2_head *head)
{
    buf_free(&head->method);
    buf_free(&head->path);
    buf_free(&head->authority);
    buf_free(&head->cookies);
    buf_free(&head->lines);
}

/* ---- responses ---- */

/* nghttp2 copies both parts, and makes the name lower case. */
static void add_field(struct http2_fields *fields, struct bytes name, struct bytes value)
{
    nghttp2_nv field = {(uint8_t *)name.ptr, (uint8_t *)value.ptr, name.len, value.len, NGHTTP2_NV_FLAG_NONE};
    buf_add(&fields->list, &field, sizeof field);
}

/* Leaves out the connection-specific headers, which HTTP/2 forbids (RFC 9113 section 8.2.2). */
static void add_header_lines(struct http2_fields *fields, struct bytes lines)
{
    while (lines.len > 0) {
        struct bytes line = bytes_cut(&lines, '\n');
        struct bytes value = bytes_cut(&line, '\r');
        struct bytes name = bytes_cut(&value, ':');
        if (value.ptr != NULL && !bytes_is_nocase(name, "connection") && !bytes_is_nocase(name, "upgrade")) {
            add_field(fields, name, bytes_trim(value));
        }
    }
}

void http2_response_fields(const struct http_reply *reply, bool has_length, const char *date, int64_t hsts_s,
                           struct http2_fields *out)
{
    out->list = (struct buf){0};
    (void)snprintf(out->status, sizeof out->status, "%u", (unsigned)reply->status % 1000);
    add_field(out, BYTES_LIT(":status"), bytes_str(out->status));
    add_field(out, BYTES_LIT("date"), bytes_of(date, WHEN_HTTP_BYTES));
    if (reply->type.len > 0 && reply->status != 304) {
        add_field(out, BYTES_LIT("content-type"), reply->type);
    }
    if (has_length && reply->status != 204 && reply->status != 304) {
        unsigned long long length = reply->length > 0 ? reply->length : reply->body.len;
        (void)snprintf(out->length, sizeof out->length, "%llu", length);
        add_field(out, BYTES_LIT("content-length"), bytes_str(out->length));
    }
    if (hsts_s > 0) {
        (void)snprintf(out->hsts, sizeof out->hsts, "max-age=%lld", (long long)hsts_s);
        add_field(out, BYTES_LIT("strict-transport-security"), bytes_str(out->hsts));
    }
    add_header_lines(out, reply->headers);
}
