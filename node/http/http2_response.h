/* The response of an HTTP/2 stream, from the handler to nghttp2. */
#ifndef BELFRY_HTTP_HTTP2_RESPONSE_H
#define BELFRY_HTTP_HTTP2_RESPONSE_H

#include "node/http/http2_inner.h"

extern const struct http_responder http2_responder;

/* The last frame of the response is sent. */
void http2_response_sent(struct http2_stream *stream);
/* Tells the handler of the streams whose clients have taken everything. Not to be called from a callback of nghttp2. */
void http2_responses_continue(struct http2_session *session);

#endif
