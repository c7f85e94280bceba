/* HTTP/1.1 and 1.0 (RFC 9110, 9112) as data: one parsed request. All its parts point into the connection's buffer, and
 * are good until the request is answered. */
#ifndef BELFRY_HTTP_HTTP_H
#define BELFRY_HTTP_HTTP_H

#include "node/base/bytes.h"
#include "node/base/err.h"
#include "node/base/limits.h"
#include "node/base/method.h"

/* Places in the head. They take a quarter of the memory of pointers, and a connection has a hundred of them. */
struct http_header {
    uint16_t name, name_len, value, value_len;
};

struct http_request {
    enum method method;
    struct bytes target, path, query; /* as sent, not decoded */
    struct bytes body;
    const uint8_t *head; /* the start of the message */
    struct http_header headers[LIMIT_HEADERS];
    size_t headers_len;
    bool http10, keep_alive, expects_continue, has_body;
    bool secure; /* it came over TLS */
};

/* The first header with this name; case does not matter. ptr NULL: there is none. */
struct bytes http_header(const struct http_request *request, const char *name);
/* The header at this place, below headers_len, if it has this name. */
struct bytes http_header_at(const struct http_request *request, size_t i, const char *name);
const char *http_method_name(enum method method);
const char *http_status_text(int status);

/* ---- parser: bytes in, requests out; no I/O ---- */

enum http_parse {
    HTTP_MORE,     /* call http_parser_feed again with more bytes behind the same ones */
    HTTP_LIMIT,    /* the head is whole and a body follows: call http_parser_limit, then feed again */
    HTTP_CONTINUE, /* the client waits for 100 (Continue) before it sends the body; feed again */
    HTTP_DONE,     /* the request is whole; *out_used bytes belong to it */
    HTTP_BAD       /* answer http_parser_err, and close the connection */
};

struct http_parser; /* opaque; each connection has one */

struct http_parser *http_parser_new(void);
void http_parser_free(struct http_parser *parser);
/* Parses data, which begins where the message begins and grows from call to call. The parts of the request point into
 * data; a chunked body is in the parser. */
enum http_parse http_parser_feed(struct http_parser *parser, struct bytes data, struct http_request *request,
                                 size_t *out_used);
/* Sets the longest body of this message, between LIMIT_BODY_BYTES_MIN and LIMIT_BODY_BYTES_MAX. Without this call it is
 * LIMIT_BODY_BYTES. */
void http_parser_limit(struct http_parser *parser, size_t most);
/* Forgets the message and frees its body. The next feed starts a new message. */
void http_parser_reset(struct http_parser *parser);
enum err http_parser_err(const struct http_parser *parser);
/* The bytes of memory in the parser's buffers. */
size_t http_parser_held(const struct http_parser *parser);
/* For a message that is refused or came too slowly: fills `request` with all that is known. If the head was not read,
 * that is only whether the method is HEAD, and the Origin. `data` is that of the last feed. */
void http_parser_give_up(const struct http_parser *parser, struct bytes data, struct http_request *request);
/* The memory that the unfinished body will need. Of a chunked body: 0 until more than small_bytes have come. */
size_t http_parser_body_room(const struct http_parser *parser, size_t small_bytes);
/* Whether the head is whole and the body is not. */
bool http_parser_in_body(const struct http_parser *parser);

#endif
