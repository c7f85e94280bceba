/* Buffers each stream's response until flow control lets nghttp2 take it. */
#include "node/http/http2_response.h"

/* A handler ends its own stream after LIMIT_SEND_MS, and says why. This is for those that do not. */
enum { STREAM_STALL_MS = 2 * LIMIT_SEND_MS };
/* Some clients lose a response if its stream is reset while they send. They get this long to finish or to stop. */
enum { LINGER_MS = 2000, LINGER_WINDOW_BYTES = 1 << 30 };

static struct http2_stream *stream_of(const struct http_conn *http)
{
    return container_of(http, struct http2_stream, http);
}

static void count_taken(struct http2_stream *stream, size_t len)
{
    struct http2_session *session = stream->session;
    session->taken_since_progress += len;
    if (session->taken_since_progress >= LIMIT_PROGRESS_BYTES) {
        session->taken_since_progress = 0;
        session->last_progress_ms = http2_worker(session)->now_ms;
    }
    stream->taken += len;
    if (stream->taken - stream->taken_at_progress >= LIMIT_PROGRESS_BYTES) {
        stream->taken_at_progress = stream->taken;
        http2_set_deadline(stream, stream->stall_ms);
    }
}

/* nghttp2 asks for the payload of the next DATA frame. */
static ssize_t read_body(nghttp2_session *nghttp2, int32_t id, uint8_t *to, size_t room, uint32_t *flags,
                         nghttp2_data_source *source, void *ctx)
{
    struct http2_stream *stream = source->ptr;
    size_t len = http2_unsent(stream) < room ? http2_unsent(stream) : room;
    (void)nghttp2;
    (void)id;
    (void)ctx;
    if (len > 0) {
        memcpy(to, stream->out.ptr + stream->out_at, len);
        stream->out_at += len;
        count_taken(stream, len);
    }
    if (http2_unsent(stream) > 0) {
        return (ssize_t)len;
    }
    if (stream->taken >= stream->length) { /* a download keeps its claim for the next slice */
        memory_claim_release(&stream->output);
    }
    buf_free(&stream->out);
    stream->out_at = 0;
    if (stream->phase == HTTP2_HANDLED) {
        http2_clear_deadline(stream);
        if (len > 0) {
            http2_enqueue(&stream->session->drained, stream);
        }
        return len > 0 ? (ssize_t)len : NGHTTP2_ERR_DEFERRED;
    }
    if (stream->taken < stream->length) { /* the handler has failed halfway, which a reset tells the client */
        return len > 0 ? (ssize_t)len : NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;
    }
    *flags |= NGHTTP2_DATA_FLAG_EOF;
    return (ssize_t)len;
}

static void submit_head(struct http2_stream *stream, const struct http_reply *reply, bool has_length, bool has_body)
{
    struct http2_session *session = stream->session;
    const nghttp2_data_provider body = {.source.ptr = stream, .read_callback = read_body};
    struct http2_fields fields;
    int64_t hsts_s = conn_is_secure(session->conn) ? session->handler->hsts_s : 0;
    http2_response_fields(reply, has_length, worker_date(http2_worker(session)), hsts_s, &fields);
    if (nghttp2_submit_response(session->nghttp2, stream->id, (const nghttp2_nv *)(const void *)fields.list.ptr,
                                fields.list.len / sizeof(nghttp2_nv), has_body ? &body : NULL) != 0) {
        (void)nghttp2_submit_rst_stream(session->nghttp2, 0, stream->id, NGHTTP2_INTERNAL_ERROR);
    }
    buf_free(&fields.list);
    http2_send_soon(session);
}

static void add_output(struct http2_stream *stream, struct bytes bytes)
{
    if (stream->out_at > 0) {
        stream->out.len -= stream->out_at;
        memmove(stream->out.ptr, stream->out.ptr + stream->out_at, stream->out.len);
        stream->out_at = 0;
    }
    buf_add_bytes(&stream->out, bytes);
}

static void resume_output(struct http2_stream *stream)
{
    (void)nghttp2_session_resume_data(stream->session->nghttp2, stream->id); /* fails unless it is deferred */
    http2_send_soon(stream->session);
}

static void set_answered(struct http2_stream *stream, int64_t stall_ms)
{
    CHECK(stream->phase == HTTP2_HANDLED);
    stream->phase = HTTP2_ANSWERED;
    stream->stall_ms = stall_ms;
    list_remove(&stream->queue);
    http2_set_deadline(stream, stall_ms);
}

static void stream_claim(struct http_conn *http, uint64_t owner, size_t bytes)
{
    struct http2_stream *stream = stream_of(http);
    memory_claim_release(&stream->output);
    stream->output = memory_claim_of(MEMORY_RESPONSES, owner, http2_unsent(stream) + bytes);
    memory_claim_take(&stream->output);
}

static void reply_whole(struct http_conn *http, const struct http_reply *reply)
{
    struct http2_stream *stream = stream_of(http);
    bool has_body =
        reply->body.len > 0 && http->request.method != METHOD_HEAD && reply->status != 204 && reply->status != 304;
    set_answered(stream, LIMIT_SEND_MS);
    submit_head(stream, reply, !reply->streams || reply->length > 0, has_body);
    if (has_body && reply->body.len > MEMORY_SMALL_BYTES) {
        stream_claim(http, reply->owner, reply->body.len);
    }
    if (has_body) {
        add_output(stream, reply->body);
    }
}

static void stream_write(struct http_conn *http, struct bytes bytes)
{
    struct http2_stream *stream = stream_of(http);
    CHECK(stream->phase == HTTP2_HANDLED);
    if (bytes.len == 0) {
        return;
    }
    if (http2_unsent(stream) == 0) {
        http2_set_deadline(stream, stream->stall_ms);
    }
    list_remove(&stream->queue);
    add_output(stream, bytes);
    resume_output(stream);
}

static void stream_begin(struct http_conn *http, const struct http_reply *reply)
{
    struct http2_stream *stream = stream_of(http);
    stream->length = reply->length;
    stream_claim(http, reply->owner, reply->stream_bytes);
    stream->stall_ms = STREAM_STALL_MS;
    submit_head(stream, reply, reply->length > 0, true);
    stream_write(http, reply->body);
}

static void stream_end(struct http_conn *http, int64_t within_ms)
{
    set_answered(stream_of(http), within_ms);
    resume_output(stream_of(http));
}

static size_t stream_pending(const struct http_conn *http)
{
    return http2_unsent(stream_of(http));
}

static uint64_t stream_taken(const struct http_conn *http)
{
    return stream_of(http)->taken;
}

static int64_t started_ns(const struct http_conn *http)
{
    return stream_of(http)->started_ns;
}

const struct http_responder http2_responder = {.reply = reply_whole,
                                               .stream_begin = stream_begin,
                                               .stream_write = stream_write,
                                               .stream_claim = stream_claim,
                                               .stream_end = stream_end,
                                               .stream_pending = stream_pending,
                                               .stream_taken = stream_taken,
                                               .started_ns = started_ns};

void http2_response_sent(struct http2_stream *stream)
{
    nghttp2_session *nghttp2 = stream->session->nghttp2;
    if (nghttp2_session_get_stream_remote_close(nghttp2, stream->id) == 0) {
        stream->phase = HTTP2_SENT;
        (void)nghttp2_session_set_local_window_size(nghttp2, 0, stream->id, LINGER_WINDOW_BYTES);
        http2_set_deadline(stream, LINGER_MS);
    }
}

void http2_responses_continue(struct http2_session *session)
{
    for (struct list *link = list_pop(&session->drained); link != NULL; link = list_pop(&session->drained)) {
        session->handler->taken(session->handler->ctx, &container_of(link, struct http2_stream, queue)->http);
    }
}
