#include "node/http/websocket.h"

#include <sha1.h>
#include <stdio.h>
#include <stdlib.h>

#include "node/base/text.h"
#include "node/http/frame.h"

struct websocket {
    struct conn *conn;
    const struct websocket_handler *handler;
    void *self;
    struct timer beat;  /* the next ping */
    size_t wanted;      /* bytes of the frame at hand, as far as they are known: fewer are not looked at */
    struct buf message; /* the fragments so far */
    bool fragments;     /* a message has begun, and its last frame has not come */
    bool text;          /* it is text */
    bool closing;
};

/* ---- the handshake (section 4.2) ---- */

/* Items of a list that may stand in several lines of the same name. */
struct header_list {
    const struct http_request *request;
    const char *name;
    size_t line;
    struct bytes rest;
};

static bool next_item(struct header_list *list, struct bytes *out)
{
    const struct http_request *request = list->request;
    while (list->rest.len == 0) {
        if (list->line == request->headers_len) {
            return false;
        }
        const struct http_header *at = &request->headers[list->line++];
        if (bytes_is_nocase(bytes_of(request->head + at->name, at->name_len), list->name)) {
            list->rest = bytes_of(request->head + at->value, at->value_len);
        }
    }
    *out = bytes_trim(bytes_cut(&list->rest, ','));
    return true;
}

static bool has_item(const struct http_request *request, const char *name, const char *wanted)
{
    struct header_list list = {.request = request, .name = name};
    struct bytes item;
    while (next_item(&list, &item)) {
        if (bytes_is_nocase(item, wanted)) {
            return true;
        }
    }
    return false;
}

struct bytes websocket_offer(const struct http_request *request, const char *prefix)
{
    struct header_list list = {.request = request, .name = "sec-websocket-protocol"};
    struct bytes item;
    while (next_item(&list, &item)) {
        if (bytes_start_with(item, bytes_str(prefix))) {
            return item;
        }
    }
    return BYTES_NONE;
}

static void add_accept(struct buf *headers, struct bytes key)
{
    static const char guid[] = "258EAFA5-E914-47DA-95CA-C5AB0DC85B11";
    uint8_t digest[SHA1_DIGEST_LENGTH];
    SHA1_CTX context;
    SHA1Init(&context);
    SHA1Update(&context, key.ptr, key.len);
    SHA1Update(&context, (const uint8_t *)guid, sizeof guid - 1);
    SHA1Final(digest, &context);
    buf_add_lit(headers, "Sec-WebSocket-Accept: ");
    text_base64_add(headers, bytes_of(digest, sizeof digest));
    buf_add_lit(headers, "\r\n");
}

enum err websocket_check(const struct http_request *request, struct bytes protocol, struct buf *headers)
{
    uint8_t raw[18];
    size_t len;
    struct bytes key = bytes_trim(http_header(request, "sec-websocket-key"));
    bool asked = request->method == METHOD_GET && !request->http10 && has_item(request, "upgrade", "websocket") &&
                 has_item(request, "connection", "upgrade");
    buf_add_lit(headers, "Upgrade: websocket\r\n");
    if (!asked || !bytes_is(bytes_trim(http_header(request, "sec-websocket-version")), "13")) {
        buf_add_lit(headers, "Connection: Upgrade\r\nSec-WebSocket-Version: 13\r\n");
        return ERR_WEBSOCKET_REQUIRED;
    }
    if (!text_base64_decode(key, raw, sizeof raw, &len) || len != 16) {
        return ERR_BAD_REQUEST;
    }
    add_accept(headers, key);
    if (protocol.len > 0) {
        buf_add_lit(headers, "Sec-WebSocket-Protocol: ");
        buf_add_bytes(headers, protocol);
        buf_add_lit(headers, "\r\n");
    }
    return OK;
}

/* ---- output ---- */

void websocket_send(struct websocket *socket, struct bytes message, bool text)
{
    if (!socket->closing) {
        frame_write(conn_out(socket->conn), text ? FRAME_TEXT : FRAME_BINARY, message);
    }
}

struct buf *websocket_begin(struct websocket *socket, size_t *frame)
{
    if (socket->closing) {
        return NULL;
    }
    struct buf *out = conn_out(socket->conn);
    *frame = frame_begin(out);
    return out;
}

void websocket_end(struct websocket *socket, size_t frame)
{
    frame_end(conn_out(socket->conn), FRAME_TEXT, frame);
}

static void end(struct websocket *socket, unsigned code, struct bytes reason, enum conn_end how, int64_t within_ms)
{
    struct buf payload = {0};
    if (code != CLOSE_NO_CODE) {
        buf_add_char(&payload, (char)(code >> 8));
        buf_add_char(&payload, (char)code);
        buf_add_bytes(&payload, reason);
    }
    socket->closing = true;
    frame_write(conn_out(socket->conn), FRAME_CLOSE, buf_bytes(&payload));
    buf_free(&payload);
    conn_end(socket->conn, how, within_ms);
}

/* The client's own close frame is read and thrown away: our side of the connection is closed behind ours. */
void websocket_close(struct websocket *socket, unsigned code, const char *reason)
{
    if (!socket->closing) {
        end(socket, code, bytes_str(reason), CONN_LINGER, LIMIT_CLOSE_MS);
    }
}

struct conn *websocket_conn(const struct websocket *socket)
{
    return socket->conn;
}

static void on_beat(struct timer *timer)
{
    struct websocket *socket = container_of(timer, struct websocket, beat);
    if (socket->closing) {
        return;
    }
    worker_timer(conn_worker(socket->conn), timer, LIMIT_PING_MS);
    if (conn_pending(socket->conn) == 0) { /* else it is not silent, or does not listen */
        frame_write(conn_out(socket->conn), FRAME_PING, BYTES_NONE);
        (void)conn_flush(socket->conn);
    }
}

/* ---- input ---- */

/* Those that may stand in a frame (section 7.4, and those that IANA has registered since). */
static bool is_close_code(unsigned code)
{
    return (code >= CLOSE_NORMAL && code <= CLOSE_UNSUPPORTED) || (code >= CLOSE_BAD_TEXT && code <= 1014) ||
           (code >= CLOSE_FIRST_OWN && code <= CLOSE_LAST_OWN);
}

static void on_close(struct websocket *socket, struct bytes payload)
{
    unsigned code = payload.len < 2 ? CLOSE_NO_CODE : (unsigned)payload.ptr[0] << 8 | payload.ptr[1];
    struct bytes reason = payload.len < 2 ? BYTES_NONE : bytes_of(payload.ptr + 2, payload.len - 2);
    if (payload.len == 1 || (payload.len > 1 && !is_close_code(code))) {
        websocket_close(socket, CLOSE_PROTOCOL_ERROR, "");
    } else if (text_utf8_prefix(reason) < reason.len) {
        websocket_close(socket, CLOSE_BAD_TEXT, "");
    } else {
        end(socket, code, BYTES_NONE, CONN_CLOSE, LIMIT_SEND_MS);
    }
}

static void close_too_big(struct websocket *socket)
{
    char reason[64];
    (void)snprintf(reason, sizeof reason, "a message may have at most %zu bytes", (size_t)socket->handler->message_max);
    websocket_close(socket, CLOSE_TOO_BIG, reason);
}

/* A frame of a message. The socket may be gone afterwards. */
static void on_part(struct websocket *socket, const struct frame *frame, struct buf *payload)
{
    if ((frame->type == FRAME_REST) != socket->fragments) {
        websocket_close(socket, CLOSE_PROTOCOL_ERROR, "");
        return;
    }
    if (!socket->fragments) {
        socket->text = frame->type == FRAME_TEXT;
    }
    if (socket->message.len + payload->len > socket->handler->message_max) {
        close_too_big(socket);
        return;
    }
    socket->fragments = !frame->last;
    if (socket->fragments || socket->message.len > 0) {
        buf_add_bytes(&socket->message, buf_bytes(payload));
    }
    if (socket->fragments) {
        return;
    }
    struct buf whole = socket->message.len > 0 ? socket->message : *payload;
    struct buf other = socket->message.len > 0 ? *payload : socket->message;
    socket->message = (struct buf){0};
    *payload = other;
    if (socket->text && text_utf8_prefix(buf_bytes(&whole)) < whole.len) {
        websocket_close(socket, CLOSE_BAD_TEXT, "");
    } else {
        socket->handler->message(socket->self, buf_bytes(&whole), socket->text);
    }
    buf_free(&whole);
}

static void on_frame(struct websocket *socket, const struct frame *frame, struct buf *payload)
{
    switch (frame->type) {
    case FRAME_CLOSE: on_close(socket, buf_bytes(payload)); break;
    case FRAME_PING: frame_write(conn_out(socket->conn), FRAME_PONG, buf_bytes(payload)); break;
    case FRAME_PONG: break; /* that something came is enough */
    default: on_part(socket, frame, payload);
    }
}

static int64_t socket_input(void *self, struct bytes data)
{
    struct websocket *socket = self;
    struct frame frame;
    struct buf payload = {0};
    if (data.len < socket->wanted) {
        return LIMIT_BODY_MS;
    }
    enum frame_read read = frame_read(data, socket->handler->message_max, &frame, &payload);
    socket->wanted = read == FRAME_MORE ? frame.size : 0;
    if (read == FRAME_MORE) {
        return LIMIT_BODY_MS;
    }
    if (read == FRAME_DONE) {
        conn_skip(socket->conn, frame.size);
        on_frame(socket, &frame, &payload);
    } else if (read == FRAME_TOO_LONG) {
        close_too_big(socket);
    } else {
        websocket_close(socket, CLOSE_PROTOCOL_ERROR, "");
    }
    buf_free(&payload);
    return 0;
}

/* ---- the protocol ---- */

struct accepted {
    const struct websocket_handler *handler;
    void *ctx;
};

static void *socket_open(struct conn *conn, const struct service *service)
{
    const struct accepted *accepted = service->ctx;
    struct websocket *socket = mem_zalloc(sizeof *socket);
    socket->conn = conn;
    socket->handler = accepted->handler;
    socket->beat.fire = on_beat;
    worker_timer(conn_worker(conn), &socket->beat, LIMIT_PING_MS);
    socket->self = accepted->handler->open(socket, accepted->ctx);
    return socket;
}

/* A client that closes its side without a close frame is gone. */
static bool socket_left(void *self)
{
    (void)self;
    return true;
}

static void socket_taken(void *self)
{
    const struct websocket *socket = self;
    if (socket->handler->taken != NULL && !socket->closing) {
        socket->handler->taken(socket->self);
    }
}

static void socket_stop(void *self, struct bytes data)
{
    const struct websocket *socket = self;
    (void)data;
    socket->handler->stop(socket->self);
}

static void socket_closed(void *self)
{
    struct websocket *socket = self;
    timers_clear(&conn_worker(socket->conn)->timers, &socket->beat);
    socket->handler->gone(socket->self);
    buf_free(&socket->message);
    free(socket);
}

static size_t socket_held(const void *self)
{
    const struct websocket *socket = self;
    return socket->message.cap + (socket->handler->held != NULL ? socket->handler->held(socket->self) : 0);
}

static const struct protocol websocket_protocol = {.open = socket_open,
                                                   .input = socket_input,
                                                   .left = socket_left,
                                                   .taken = socket_taken,
                                                   .stop = socket_stop,
                                                   .closed = socket_closed,
                                                   .held = socket_held,
                                                   .idle_ms = LIMIT_PONG_MS,
                                                   .duplex = true};

void websocket_accept(struct http_conn *http, struct bytes headers, const struct websocket_handler *handler, void *ctx)
{
    struct accepted accepted = {handler, ctx};
    struct service service = {.protocol = &websocket_protocol, .ctx = &accepted};
    http_upgrade(http, headers, &service);
}
