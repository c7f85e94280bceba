/* Collects the requests of an HTTP/2 connection, and bounds the memory of their bodies by flow control.
 *
 * Each stream may send its initial window of 64 KiB. A body that may be larger reserves its whole size before its
 * window opens, so every admitted body can be completed, and bodies never wait for each other in a circle. */
#include "node/http/http2_request.h"

#include "node/base/text.h"

enum { SMALL_BODY_BYTES = 32 << 10 }; /* fits in the initial window, also with padding */
enum { ADMITTED_WINDOW_BYTES = 2 * LIMIT_BODY_BYTES_MAX };

_Static_assert(LIMIT_BODY_BYTES_MAX <= HTTP2_BODIES_BYTES_MAX, "the largest body can be admitted");

/* The body needs no more room than it has by now. That matters for long polls without a Content-Length. */
static void set_ready(struct http2_stream *stream)
{
    stream->phase = HTTP2_READY;
    http2_clear_deadline(stream);
    http2_enqueue(&stream->session->ready, stream);
    if (stream->has_reserved) {
        stream->session->reserved_bytes -= stream->body_room - stream->body.len;
        stream->body_room = stream->body.len;
    }
    http2_requests_admit(stream->session);
}

void http2_request_refuse(struct http2_stream *stream, enum err err)
{
    stream->refusal = err;
    buf_free(&stream->body);
    set_ready(stream);
}

/* ---- the body ---- */

/* A handler without limits of its own may be followed by one with larger ones (protocol.move). */
static size_t body_limit_of(const struct http2_stream *stream)
{
    const struct http_handler *handler = stream->http.handler;
    return handler->body_limit == NULL ? LIMIT_BODY_BYTES_MAX
                                       : handler->body_limit(handler->ctx, &stream->http, &stream->http.request);
}

/* The time for the body runs from now on. */
static void await_body(struct http2_stream *stream)
{
    http2_set_deadline(stream, LIMIT_BODY_MS);
    if (stream->http.request.expects_continue) {
        const nghttp2_nv status = {(uint8_t *)":status", (uint8_t *)"100", strlen(":status"), strlen("100"), 0};
        (void)nghttp2_submit_headers(stream->session->nghttp2, 0, stream->id, NULL, &status, 1, NULL);
    }
}

void http2_requests_admit(struct http2_session *session)
{
    while (!list_empty(&session->awaiting_window)) {
        struct http2_stream *stream = container_of(session->awaiting_window.next, struct http2_stream, queue);
        if (session->reserved_bytes + stream->body_room > HTTP2_BODIES_BYTES_MAX) {
            return;
        }
        list_remove(&stream->queue);
        session->reserved_bytes += stream->body_room;
        stream->has_reserved = true;
        (void)nghttp2_session_set_local_window_size(session->nghttp2, 0, stream->id, ADMITTED_WINDOW_BYTES);
        await_body(stream);
    }
}

/* nghttp2 resets a stream whose body differs from its Content-Length. */
static void begin_body(struct http2_stream *stream)
{
    uint64_t length = 0;
    bool has_length = text_parse_u64(http_header(&stream->http.request, "content-length"), &length);
    stream->phase = HTTP2_BODY;
    size_t limit = has_length && length <= LIMIT_BODY_BYTES_MIN ? LIMIT_BODY_BYTES_MIN : body_limit_of(stream);
    stream->body_room = has_length ? (size_t)length : limit;
    if (stream->body_room > limit) {
        http2_request_refuse(stream, ERR_TOO_LARGE);
    } else if (stream->body_room <= SMALL_BODY_BYTES) {
        await_body(stream);
    } else {
        http2_clear_deadline(stream);
        http2_enqueue(&stream->session->awaiting_window, stream);
        http2_requests_admit(stream->session);
    }
}

void http2_request_data(struct http2_stream *stream, struct bytes data)
{
    if (stream->phase != HTTP2_BODY) {
        return;
    }
    if (stream->body.len + data.len > stream->body_room) {
        http2_request_refuse(stream, ERR_TOO_LARGE);
    } else {
        buf_add_bytes(&stream->body, data);
    }
}

void http2_request_end(struct http2_stream *stream)
{
    if (stream->phase == HTTP2_BODY) {
        set_ready(stream);
    }
}

/* ---- the head ---- */

void http2_request_head(struct http2_stream *stream, bool has_body)
{
    struct http2_session *session = stream->session;
    struct http_request *request = &stream->http.request;
    size_t used = 0;
    http2_head_write(&session->head, &stream->head);
    http2_head_close(&session->head);
    if (http_parser_feed(session->parser, buf_bytes(&stream->head), request, &used) == HTTP_BAD) {
        http_parser_give_up(session->parser, buf_bytes(&stream->head), request);
        http2_request_refuse(stream, http_parser_err(session->parser));
    } else if (has_body) {
        begin_body(stream);
    } else {
        set_ready(stream);
    }
    http_parser_reset(session->parser);
}

/* ---- the handler ---- */

static void dispatch(struct http2_stream *stream)
{
    const struct http_handler *handler = stream->http.handler;
    struct http_request *request = &stream->http.request;
    stream->phase = HTTP2_HANDLED;
    stream->started_ns = clock_boot_ns(http2_worker(stream->session)->clock);
    /* The body may have arrived under the limit of another handler (protocol.move). */
    if (stream->body.len > LIMIT_BODY_BYTES_MIN && stream->body.len > body_limit_of(stream)) {
        stream->refusal = ERR_TOO_LARGE;
    }
    if (stream->refusal != OK) {
        handler->bad(handler->ctx, &stream->http, request, stream->refusal);
        return;
    }
    request->body = stream->body.len > 0 ? buf_bytes(&stream->body) : BYTES_LIT("");
    request->has_body = request->has_body || stream->body.len > 0;
    request->secure = conn_is_secure(stream->http.conn);
    handler->request(handler->ctx, &stream->http, request);
}

bool http2_requests_are_due(const struct http2_session *session)
{
    return !list_empty(&session->ready) && session->unsent_bytes < HTTP2_UNSENT_BYTES_MAX;
}

void http2_requests_dispatch(struct http2_session *session)
{
    while (http2_requests_are_due(session)) {
        dispatch(container_of(list_pop(&session->ready), struct http2_stream, queue));
    }
}
