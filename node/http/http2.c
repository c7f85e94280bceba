/* An HTTP/2 connection: moves bytes between the connection and nghttp2, keeps the streams, and ends with GOAWAY. */
#include "node/http/http2.h"

#include <stdlib.h>

#include "node/http/http2_request.h"
#include "node/http/http2_response.h"

enum { INPUT_SLICE_BYTES = 4096 };          /* between two slices other connections may get their turn */
enum { OUTPUT_BATCH_BYTES = 48 << 10 };     /* frames wait in nghttp2 while the kernel has not taken this much */
enum { QUEUED_FRAMES_MAX = 1024 };          /* for a client that provokes frames and does not read them */
enum { CONTINUATIONS_MAX = 8 };             /* of one header block */
enum { CONNECTION_WINDOW_BYTES = 8 << 20 }; /* bounds no memory: the windows of the streams do */
enum { NOTICE_MS = 300 };                   /* between the two GOAWAYs, unless the client answers the PING sooner */
enum { RECENT_MS = 1000 };
enum { SESSION_BYTES = 24 << 10 }; /* nghttp2 keeps a frame buffer and two header tables */

/* ---- the end of the connection ---- */

static void send_last_goaway(struct http2_session *session, uint32_t code)
{
    if (session->state < HTTP2_DRAINING) {
        session->state = HTTP2_DRAINING;
        timers_clear(&http2_worker(session)->timers, &session->goaway);
        int32_t last = nghttp2_session_get_last_proc_stream_id(session->nghttp2);
        (void)nghttp2_submit_goaway(session->nghttp2, 0, last, code, NULL, 0);
        http2_send_soon(session);
    }
}

static void on_goaway_due(struct timer *timer)
{
    send_last_goaway(container_of(timer, struct http2_session, goaway), NGHTTP2_NO_ERROR);
}

/* The graceful shutdown of RFC 9113 section 6.8: requests that cross the first GOAWAY are still answered. */
static void give_notice(struct http2_session *session)
{
    if (session->state == HTTP2_OPEN) {
        session->state = HTTP2_NOTIFIED;
        (void)nghttp2_submit_shutdown_notice(session->nghttp2);
        worker_timer(http2_worker(session), &session->goaway, NOTICE_MS);
        http2_send_soon(session);
    }
}

/* A stream that is reset frees its place at once, while its work may go on (CVE-2023-44487). It does not matter which
 * side resets it, since a client can provoke that. */
static void count_reset(struct http2_session *session)
{
    const int64_t now_ms = http2_worker(session)->now_ms, each_ms = 1000 / HTTP2_RESETS_PER_S;
    if (session->resets_repaid_ms < now_ms) {
        session->resets_repaid_ms = now_ms;
    }
    session->resets_repaid_ms += each_ms;
    if (session->resets_repaid_ms - now_ms > HTTP2_RESETS_MAX * each_ms) {
        send_last_goaway(session, NGHTTP2_ENHANCE_YOUR_CALM);
    }
}

/* ---- streams ---- */

/* Browsers ask for their responses one after another, so a stream may get nothing while the client reads at full speed.
 */
static bool awaits_its_turn(const struct http2_stream *stream)
{
    const struct http2_session *session = stream->session;
    return stream->phase != HTTP2_SENT && session->last_progress_ms != 0 &&
           nghttp2_session_get_stream_remote_window_size(session->nghttp2, stream->id) > 0 &&
           http2_worker(session)->now_ms - session->last_progress_ms < stream->stall_ms;
}

static void on_stream_deadline(struct timer *timer)
{
    struct http2_stream *stream = container_of(timer, struct http2_stream, deadline);
    nghttp2_session *nghttp2 = stream->session->nghttp2;
    if (stream->phase == HTTP2_HEAD) { /* no other frame can come before the end of the header block */
        (void)nghttp2_session_terminate_session(nghttp2, NGHTTP2_ENHANCE_YOUR_CALM);
    } else if (stream->phase == HTTP2_BODY) {
        http2_request_refuse(stream, ERR_REQUEST_TIMEOUT);
    } else if (awaits_its_turn(stream)) {
        http2_set_deadline(stream, stream->stall_ms);
    } else if (stream->phase == HTTP2_ANSWERED && conn_is_stopping(stream->session->conn) &&
               stream->link.next == stream->link.prev) { /* its only stream: the reset would not be read either */
        conn_close(stream->session->conn);
        return;
    } else {
        uint32_t code = stream->phase == HTTP2_SENT ? NGHTTP2_NO_ERROR : NGHTTP2_CANCEL;
        (void)nghttp2_submit_rst_stream(nghttp2, 0, stream->id, code);
    }
    http2_send_soon(stream->session);
}

static void bind_stream(struct http2_stream *stream)
{
    stream->http.conn = stream->session->conn;
    stream->http.handler = stream->session->handler;
    stream->http.serves = stream->session->serves;
}

static struct http2_stream *stream_new(struct http2_session *session, int32_t id)
{
    struct http2_stream *stream = mem_zalloc(sizeof *stream);
    stream->http.responder = &http2_responder;
    stream->session = session;
    stream->id = id;
    stream->deadline.fire = on_stream_deadline;
    bind_stream(stream);
    list_init(&stream->queue);
    list_add_tail(&session->streams, &stream->link);
    http2_set_deadline(stream, LIMIT_HEAD_MS);
    if (session->state == HTTP2_OPEN) {
        timers_clear(&http2_worker(session)->timers, &session->goaway);
    }
    return stream;
}

/* If the handler has the request, it must drop it. */
static void withdraw_request(struct http2_stream *stream)
{
    if (stream->phase == HTTP2_HANDLED) {
        stream->http.handler->gone(stream->http.handler->ctx, &stream->http);
        stream->http.data = NULL;
        stream->phase = HTTP2_READY;
    }
}

/* The stream must have left session->streams. */
static void stream_free(struct http2_stream *stream)
{
    withdraw_request(stream);
    http2_clear_deadline(stream);
    admission_end(&stream->ticket);
    memory_claim_release(&stream->output);
    list_remove(&stream->queue);
    buf_free(&stream->head);
    buf_free(&stream->body);
    buf_free(&stream->out);
    free(stream);
}

/* nghttp2 must not read or send afterwards: it still points to the streams. */
static void end_session(struct http2_session *session)
{
    struct timers *timers = &http2_worker(session)->timers;
    struct list *next;
    session->state = HTTP2_ENDED;
    for (struct list *link = session->streams.next; link != &session->streams; link = next) {
        next = link->next;
        stream_free(container_of(link, struct http2_stream, link));
    }
    list_init(&session->streams);
    timers_clear(timers, &session->send);
    timers_clear(timers, &session->goaway);
}

/* ---- callbacks of nghttp2 ---- */

static int on_begin_frame(nghttp2_session *nghttp2, const nghttp2_frame_hd *frame, void *ctx)
{
    struct http2_session *session = ctx;
    (void)nghttp2;
    session->continuations = frame->type == NGHTTP2_CONTINUATION ? session->continuations + 1 : 0;
    return session->continuations > CONTINUATIONS_MAX ? NGHTTP2_ERR_CALLBACK_FAILURE : 0;
}

static int on_begin_headers(nghttp2_session *nghttp2, const nghttp2_frame *frame, void *ctx)
{
    struct http2_session *session = ctx;
    int32_t id = frame->hd.stream_id;
    http2_head_close(&session->head); /* of a block that nghttp2 has refused */
    session->fields_bytes = 0;
    if (frame->headers.cat != NGHTTP2_HCAT_REQUEST) {
        return 0;
    }
    if (session->state == HTTP2_DRAINING) { /* nghttp2 ignores new streams only when the GOAWAY is sent */
        (void)nghttp2_submit_rst_stream(nghttp2, 0, id, NGHTTP2_REFUSED_STREAM);
        return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;
    }
    CHECK(nghttp2_session_set_stream_user_data(nghttp2, id, stream_new(session, id)) == 0);
    return 0;
}

/* Trailers are dropped, as in HTTP/1. */
static int on_header(nghttp2_session *nghttp2, const nghttp2_frame *frame, const uint8_t *name, size_t name_len,
                     const uint8_t *value, size_t value_len, uint8_t flags, void *ctx)
{
    struct http2_session *session = ctx;
    (void)nghttp2;
    (void)flags;
    session->fields_bytes += name_len + value_len;
    if (session->fields_bytes > HTTP2_FIELDS_BYTES_MAX) {
        return NGHTTP2_ERR_CALLBACK_FAILURE;
    }
    if (frame->headers.cat == NGHTTP2_HCAT_REQUEST) {
        http2_head_add(&session->head, bytes_of(name, name_len), bytes_of(value, value_len));
    }
    return 0;
}

static int on_data(nghttp2_session *nghttp2, uint8_t flags, int32_t id, const uint8_t *data, size_t len, void *ctx)
{
    struct http2_stream *stream = nghttp2_session_get_stream_user_data(nghttp2, id);
    (void)flags;
    (void)ctx;
    if (stream != NULL) {
        http2_request_data(stream, bytes_of(data, len));
    }
    return nghttp2_session_consume_connection(nghttp2, len) == 0 ? 0 : NGHTTP2_ERR_CALLBACK_FAILURE;
}

static bool ends_stream(const nghttp2_frame *frame)
{
    return (frame->hd.type == NGHTTP2_HEADERS || frame->hd.type == NGHTTP2_DATA) &&
           (frame->hd.flags & NGHTTP2_FLAG_END_STREAM) != 0;
}

static int on_frame_received(nghttp2_session *nghttp2, const nghttp2_frame *frame, void *ctx)
{
    struct http2_session *session = ctx;
    struct http2_stream *stream = nghttp2_session_get_stream_user_data(nghttp2, frame->hd.stream_id);
    if (frame->hd.type == NGHTTP2_PING && (frame->hd.flags & NGHTTP2_FLAG_ACK) != 0 &&
        session->state == HTTP2_NOTIFIED) {
        send_last_goaway(session, NGHTTP2_NO_ERROR);
    } else if (stream != NULL && frame->hd.type == NGHTTP2_HEADERS && frame->headers.cat == NGHTTP2_HCAT_REQUEST) {
        http2_request_head(stream, !ends_stream(frame));
    } else if (stream != NULL && ends_stream(frame)) {
        http2_request_end(stream);
    }
    return 0;
}

static int on_frame_sent(nghttp2_session *nghttp2, const nghttp2_frame *frame, void *ctx)
{
    const struct http2_session *session = ctx;
    struct http2_stream *stream = nghttp2_session_get_stream_user_data(nghttp2, frame->hd.stream_id);
    if (frame->hd.type == NGHTTP2_GOAWAY && session->state == HTTP2_NOTIFIED) {
        (void)nghttp2_submit_ping(nghttp2, 0, NULL); /* only now: in the queue it would overtake the GOAWAY */
    } else if (stream != NULL && ends_stream(frame)) {
        http2_response_sent(stream);
    }
    return 0;
}

static int on_stream_closed(nghttp2_session *nghttp2, int32_t id, uint32_t code, void *ctx)
{
    struct http2_session *session = ctx;
    struct http2_stream *stream = nghttp2_session_get_stream_user_data(nghttp2, id);
    if (stream == NULL) {
        return 0;
    }
    if (stream->phase < HTTP2_ANSWERED || (code != NGHTTP2_NO_ERROR && stream->phase == HTTP2_ANSWERED)) {
        count_reset(session);
    }
    (void)nghttp2_session_set_stream_user_data(nghttp2, id, NULL);
    list_remove(&stream->link);
    stream_free(stream);
    session->last_stream_end_ms = http2_worker(session)->now_ms;
    if (list_empty(&session->streams) && session->state == HTTP2_OPEN) {
        worker_timer(http2_worker(session), &session->goaway, LIMIT_IDLE_MS);
    }
    return 0;
}

/* ---- output ---- */

/* Moves frames to the connection's output, up to a batch. Returns false if nghttp2 has failed. */
static bool fill_output(struct http2_session *session)
{
    while (conn_pending(session->conn) < OUTPUT_BATCH_BYTES) {
        const uint8_t *frame = NULL;
        ssize_t len = nghttp2_session_mem_send(session->nghttp2, &frame);
        if (len <= 0) {
            return len == 0;
        }
        buf_add(conn_out(session->conn), frame, (size_t)len);
    }
    return true;
}

/* A client that is still reading acknowledges it with frames, which a closed socket would answer with a reset. */
static void finish(struct http2_session *session)
{
    bool is_quiet = session->state == HTTP2_DRAINING && list_empty(&session->streams) &&
                    http2_worker(session)->now_ms - session->last_stream_end_ms > RECENT_MS;
    end_session(session);
    conn_end(session->conn, is_quiet ? CONN_CLOSE : CONN_LINGER, LIMIT_SEND_MS);
}

static void on_send_due(struct timer *timer)
{
    struct http2_session *session = container_of(timer, struct http2_session, send);
    struct conn *conn = session->conn;
    if (conn_is_stopping(conn)) {
        give_notice(session);
    }
    http2_requests_dispatch(session);
    if (!fill_output(session)) {
        conn_close(conn);
        return;
    }
    bool is_batch_full = conn_pending(conn) >= OUTPUT_BATCH_BYTES;
    if (!conn_flush(conn)) {
        return;
    }
    if (!nghttp2_session_want_read(session->nghttp2) && !nghttp2_session_want_write(session->nghttp2) &&
        !is_batch_full) {
        finish(session);
        return;
    }
    http2_responses_continue(session);
    if ((is_batch_full && conn_pending(conn) == 0) || http2_requests_are_due(session)) {
        http2_send_soon(session);
    }
}

/* ---- the protocol ---- */

static nghttp2_session *nghttp2_new(struct http2_session *session)
{
    const nghttp2_settings_entry settings[] = {{NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS, HTTP2_STREAMS_MAX},
                                               {NGHTTP2_SETTINGS_MAX_HEADER_LIST_SIZE, HTTP2_FIELDS_BYTES_MAX}};
    nghttp2_session_callbacks *callbacks = NULL;
    nghttp2_option *options = NULL;
    nghttp2_session *nghttp2 = NULL;
    CHECK(nghttp2_session_callbacks_new(&callbacks) == 0 && nghttp2_option_new(&options) == 0);
    nghttp2_session_callbacks_set_on_begin_frame_callback(callbacks, on_begin_frame);
    nghttp2_session_callbacks_set_on_begin_headers_callback(callbacks, on_begin_headers);
    nghttp2_session_callbacks_set_on_header_callback(callbacks, on_header);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, on_data);
    nghttp2_session_callbacks_set_on_frame_recv_callback(callbacks, on_frame_received);
    nghttp2_session_callbacks_set_on_frame_send_callback(callbacks, on_frame_sent);
    nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, on_stream_closed);
    nghttp2_option_set_no_auto_window_update(options, 1);
    nghttp2_option_set_no_closed_streams(options, 1);
    CHECK(nghttp2_session_server_new2(&nghttp2, callbacks, session, options) == 0);
    nghttp2_option_del(options);
    nghttp2_session_callbacks_del(callbacks);
    CHECK(nghttp2_submit_settings(nghttp2, 0, settings, ARRAY_LEN(settings)) == 0);
    CHECK(nghttp2_session_set_local_window_size(nghttp2, 0, 0, CONNECTION_WINDOW_BYTES) == 0);
    return nghttp2;
}

static void *http2_open(struct conn *conn, const struct service *service)
{
    struct http2_session *session = mem_zalloc(sizeof *session);
    session->conn = conn;
    session->handler = service->ctx;
    session->serves = service->serves;
    session->nghttp2 = nghttp2_new(session);
    session->parser = http_parser_new();
    session->send.fire = on_send_due;
    session->goaway.fire = on_goaway_due;
    list_init(&session->streams);
    list_init(&session->ready);
    list_init(&session->parked);
    list_init(&session->drained);
    memory_count(MEMORY_CONNECTIONS, 0, SESSION_BYTES);
    conn_bound_silence(conn);
    worker_timer(conn_worker(conn), &session->goaway, LIMIT_IDLE_MS);
    return session;
}

static void http2_closed(void *self)
{
    struct http2_session *session = self;
    end_session(session);
    memory_count(MEMORY_CONNECTIONS, SESSION_BYTES, 0);
    nghttp2_session_del(session->nghttp2);
    http2_head_close(&session->head);
    http_parser_free(session->parser);
    free(session);
}

static int64_t http2_input(void *self, struct bytes data)
{
    struct http2_session *session = self;
    size_t len = data.len < INPUT_SLICE_BYTES ? data.len : INPUT_SLICE_BYTES;
    if (nghttp2_session_mem_recv(session->nghttp2, data.ptr, len) < 0 ||
        nghttp2_session_get_outbound_queue_size(session->nghttp2) > QUEUED_FRAMES_MAX) {
        conn_close(session->conn);
        return 0;
    }
    conn_skip(session->conn, len);
    http2_requests_dispatch(session);
    http2_send_soon(session);
    return 0;
}

/* Without the client's frames, flow control would stop the responses. */
static bool http2_left(void *self)
{
    (void)self;
    return true;
}

static void http2_taken(void *self)
{
    http2_send_soon(self);
}

static void http2_stop(void *self, struct bytes data)
{
    (void)data;
    give_notice(self);
}

static size_t http2_held(const void *self)
{
    const struct http2_session *session = self;
    size_t held = 0;
    list_each(link, &session->streams)
    {
        const struct http2_stream *stream = container_of(link, struct http2_stream, link);
        held += sizeof *stream + stream->head.cap + (stream->ticket.input.is_held ? 0 : stream->body.cap) +
                (stream->output.is_held ? 0 : stream->out.cap);
    }
    return held;
}

static void move_timer(struct timer *timer, struct worker *from, struct worker *to)
{
    if (timer->slot != 0) {
        timers_clear(&from->timers, timer);
        timers_set(&to->timers, timer, timer->due_ms);
    }
}

static void http2_move(void *self, struct conn *conn, const struct service *service)
{
    struct http2_session *session = self;
    struct worker *from = http2_worker(session), *to = conn_worker(conn);
    session->conn = conn;
    session->handler = service->ctx;
    session->serves = service->serves;
    move_timer(&session->send, from, to);
    move_timer(&session->goaway, from, to);
    list_each(link, &session->streams)
    {
        struct http2_stream *stream = container_of(link, struct http2_stream, link);
        withdraw_request(stream);
        if (stream->phase == HTTP2_READY) {
            http2_enqueue(&session->parked, stream);
        }
        bind_stream(stream);
        move_timer(&stream->deadline, from, to);
    }
    http2_send_soon(session); /* frames may wait for the old connection to take more */
}

static void http2_resume(void *self)
{
    struct http2_session *session = self;
    if (!list_empty(&session->parked)) {
        list_splice(&session->ready, &session->parked);
        http2_send_soon(session);
    }
}

/* idle_ms is 0 because a client with open streams may be silent; the timer `goaway` ends idle connections. */
const struct protocol http2_protocol = {.open = http2_open,
                                        .input = http2_input,
                                        .left = http2_left,
                                        .taken = http2_taken,
                                        .stop = http2_stop,
                                        .closed = http2_closed,
                                        .held = http2_held,
                                        .move = http2_move,
                                        .resume = http2_resume,
                                        .duplex = true,
                                        .alpn = "\x02h2\x08http/1.1"};
