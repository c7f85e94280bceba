/* HTTP/2 (RFC 9113) by nghttp2, without server push and without WebSockets (RFC 8441).
 *
 * A connection begins as HTTP/1, and changes to this protocol if it opens with the client preface, whether ALPN or
 * prior knowledge led to that. Each stream reaches the handler as a struct http_conn with one request. */
#ifndef BELFRY_HTTP_HTTP2_H
#define BELFRY_HTTP_HTTP2_H

#include "node/net/conn.h"

/* For http_handler.http2. */
extern const struct protocol http2_protocol;

#endif
