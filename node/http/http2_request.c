/* Collects the requests of an HTTP/2 connection, and bounds the memory of their bodies by flow control.
 *
 * Each stream may send its initial window of 64 KiB. A larger body reserves its whole size in the node's budget before
 * its window opens, so every admitted body can be completed. The connection sets no bound of its own, because behind a
 * proxy it carries the requests of many users. */
#include "node/http/http2_request.h"

#include "node/base/text.h"

enum { ADMITTED_WINDOW_BYTES = 2 * LIMIT_BODY_BYTES_MAX };

_Static_assert(MEMORY_SMALL_BYTES <= NGHTTP2_INITIAL_WINDOW_SIZE / 2 + 1, "a small body fits, also with padding");

static void set_ready(struct http2_stream *stream)
{
    stream->phase = HTTP2_READY;
    http2_clear_deadline(stream);
    http2_enqueue(&stream->session->ready, stream);
    if (stream->ticket.state == TICKET_WAITING || stream->refusal != OK) {
        admission_end(&stream->ticket);
    }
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
    if (stream->http.request.expects_continue && stream->body.len == 0) {
        const nghttp2_nv status = {(uint8_t *)":status", (uint8_t *)"100", strlen(":status"), strlen("100"), 0};
        (void)nghttp2_submit_headers(stream->session->nghttp2, 0, stream->id, NULL, &status, 1, NULL);
    }
}

static void on_body_admitted(struct ticket *ticket, enum err err)
{
    struct http2_stream *stream = container_of(ticket, struct http2_stream, ticket);
    if (err == OK) {
        (void)nghttp2_session_set_local_window_size(stream->session->nghttp2, 0, stream->id, ADMITTED_WINDOW_BYTES);
        await_body(stream);
    } else {
        http2_request_refuse(stream, err);
    }
    http2_send_soon(stream->session);
}

static void claim_body(struct http2_stream *stream)
{
    const struct http_handler *handler = stream->http.handler;
    enum admission_result result = ADMISSION_GRANTED;
    stream->ticket.resume = on_body_admitted;
    if (handler->owner != NULL) {
        const struct admission_work work = {.lane = QUEUE_OF_UPLOADS,
                                            .owner = handler->owner(handler->ctx, &stream->http, &stream->http.request),
                                            .body_bytes = stream->body_room};
        result = admission_enter(conn_admission(stream->http.conn), &stream->ticket, &work);
    }
    if (result == ADMISSION_WAITS) {
        http2_clear_deadline(stream);
    } else {
        on_body_admitted(&stream->ticket, result == ADMISSION_GRANTED ? OK : ERR_OVERLOADED);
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
    } else if (length > MEMORY_SMALL_BYTES) {
        claim_body(stream);
    } else {
        await_body(stream);
    }
}

void http2_request_data(struct http2_stream *stream, struct bytes data)
{
    if (stream->phase != HTTP2_BODY) {
        return;
    }
    if (stream->body.len + data.len > stream->body_room) {
        http2_request_refuse(stream, ERR_TOO_LARGE);
        return;
    }
    bool has_siblings = stream->link.next != stream->link.prev;
    if (!stream->ticket.input.is_held && (stream->body.len + data.len > LIMIT_BODY_BYTES_MIN || has_siblings) &&
        memory_is_short(MEMORY_BUFFERS)) {
        queue_count_refusal(QUEUE_OF_UPLOADS);
        http2_request_refuse(stream, ERR_OVERLOADED);
        return;
    }
    buf_add_bytes(&stream->body, data);
    if (stream->body.len > MEMORY_SMALL_BYTES && stream->ticket.resume == NULL) { /* it has no Content-Length */
        claim_body(stream);
    } else if (stream->body.len >= stream->body_at_progress + LIMIT_PROGRESS_BYTES &&
               stream->ticket.state != TICKET_WAITING) {
        stream->body_at_progress = stream->body.len;
        http2_set_deadline(stream, LIMIT_BODY_MS);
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
    return !list_empty(&session->ready);
}

void http2_requests_dispatch(struct http2_session *session)
{
    while (http2_requests_are_due(session)) {
        dispatch(container_of(list_pop(&session->ready), struct http2_stream, queue));
    }
}
