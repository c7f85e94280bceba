/* The request of an HTTP/2 stream, from its head to the handler. */
#ifndef BELFRY_HTTP_HTTP2_REQUEST_H
#define BELFRY_HTTP_HTTP2_REQUEST_H

#include "node/http/http2_inner.h"

/* Parses the fields in session->head, which are complete. */
void http2_request_head(struct http2_stream *stream, bool has_body);
void http2_request_data(struct http2_stream *stream, struct bytes data);
/* The client has ended its side of the stream. */
void http2_request_end(struct http2_stream *stream);
/* The handler gets this error instead of the request. The rest of the body is discarded. */
void http2_request_refuse(struct http2_stream *stream, enum err err);
/* Whether http2_requests_dispatch has work. */
bool http2_requests_are_due(const struct http2_session *session);
/* Gives the ready requests to the handler. Not to be called from a callback of nghttp2. */
void http2_requests_dispatch(struct http2_session *session);

#endif
