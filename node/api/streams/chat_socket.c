#include "node/api/streams/chat_socket.h"

#include <stdlib.h>

#include "actors/facades/chat/chat.h"
#include "node/api/access/authenticate.h"
#include "node/api/inner_request.h"
#include "node/api/routing/hosts.h"
#include "node/api/streams/streams.h"
#include "node/base/event_list.h"
#include "node/http/websocket.h"

struct chat_socket {
    struct websocket *websocket;
    struct node_worker *worker;
    const struct http_listener *listener;
    struct http_client client;
    struct buf token;
    struct stream stream; /* open if the token was good */
    /* What the client says is done one after the other, so that its messages keep their order. */
    struct list waiting; /* of struct frame; the first one is under way */
    unsigned waiting_len;
};

/* A message of the client, as a request to the facade's own route. */
struct frame {
    struct list link;
    struct chat_socket *socket;
    struct inner_request inner;
    struct buf text;
};

/* ---- what the client says ---- */

static void frame_free(struct frame *frame)
{
    list_remove(&frame->link);
    frame->socket->waiting_len--;
    buf_free(&frame->text);
    free(frame);
}

static void start_next(struct chat_socket *socket);

/* Why a valid message was lost, or NULL. After a 5xx it may have reached some of its recipients, or all. */
static const char *loss_of(int status)
{
    if (status == (int)err_status(ERR_TOPIC_FULL)) {
        return "The message was not sent: the pipeline is full";
    }
    if (status == (int)err_status(ERR_RATE_LIMITED)) {
        return "The message was not sent: too many requests, try again later";
    }
    return status >= 500 ? "The message may not have been sent: the server is unavailable, try again later" : NULL;
}

/* The product's client expects no response. It gets one only if its message is lost. */
static void on_answered(struct inner_request *inner, const struct http_reply *reply)
{
    struct frame *frame = container_of(inner, struct frame, inner);
    struct chat_socket *socket = frame->socket;
    const char *loss = loss_of(reply->status);
    if (loss != NULL) {
        struct buf error = {0};
        buf_printf(&error, "{\"error\":\"%s\",\"$type\":\"Error\"}", loss);
        websocket_send(socket->websocket, buf_bytes(&error), true);
        buf_free(&error);
    }
    frame_free(frame);
    if (loss == NULL || conn_flush(websocket_conn(socket->websocket))) { /* a failed flush frees the socket */
        start_next(socket);
    }
}

static void start_next(struct chat_socket *socket)
{
    if (!list_empty(&socket->waiting)) {
        struct frame *frame = container_of(socket->waiting.next, struct frame, link);
        frame->inner = (struct inner_request){.conn = websocket_conn(socket->websocket),
                                              .listener = socket->listener,
                                              .client = &socket->client,
                                              .text = buf_bytes(&frame->text),
                                              .answered = on_answered};
        inner_request_start(socket->worker, &frame->inner);
    }
}

static void on_message(void *self, struct bytes text, bool is_text)
{
    struct chat_socket *socket = self;
    if (!socket->stream.open || !is_text) {
        return; /* as the product does */
    }
    if (socket->waiting_len == LIMIT_SOCKET_CALLS) {
        websocket_close(socket->websocket, CLOSE_TRY_LATER, "too_many_messages");
        return;
    }
    struct frame *frame = mem_zalloc(sizeof *frame);
    frame->socket = socket;
    buf_printf(&frame->text,
               "POST /messages HTTP/1.1\r\nHost: chat\r\ndm874_jwt: %.*s\r\nContent-Type: application/json\r\n"
               "Content-Length: %zu\r\n\r\n",
               (int)socket->token.len, (const char *)socket->token.ptr, text.len);
    buf_add_bytes(&frame->text, text);
    list_add_tail(&socket->waiting, &frame->link);
    if (++socket->waiting_len == 1) {
        start_next(socket);
    }
}

/* ---- what it hears ---- */

static void on_events(struct stream *stream, void *tag, struct bytes events)
{
    const struct chat_socket *socket = stream->owner;
    struct listed_event event;
    (void)tag;
    while (event_list_next(&events, &event)) {
        websocket_send(socket->websocket, event.data, true);
    }
}

static void on_beat(struct stream *stream)
{
    const struct chat_socket *socket = stream->owner;
    websocket_send(socket->websocket, BYTES_LIT("{\"$type\":\"Ping\"}"), true);
}

static void on_ended(struct stream *stream)
{
    const struct chat_socket *socket = stream->owner;
    websocket_close(socket->websocket, CLOSE_GOING_AWAY, stream->reason);
}

/* ---- the connection ---- */

static enum err sign_in(struct chat_socket *socket)
{
    struct node_worker *worker = socket->worker;
    const struct token_entry *entry;
    TRY(authenticate_or_refuse(worker, chat_facade.name, buf_bytes(&socket->token), &entry));
    socket->stream = (struct stream){.worker = worker,
                                     .conn = websocket_conn(socket->websocket),
                                     .claims = authenticate_claims(entry, socket->listener),
                                     .write = on_events,
                                     .beat = on_beat,
                                     .ended = on_ended,
                                     .owner = socket};
    TRY(stream_open(&socket->stream));
    struct facade_hears all = {0};
    (void)stream_add(&socket->stream, NULL, &chat_hears, &all, STREAM_BEGIN, NULL);
    return OK;
}

struct begin {
    struct node_worker *worker;
    const struct http_listener *listener;
    struct http_client client;
    struct bytes token;
};

static void *on_open(struct websocket *websocket, void *ctx)
{
    const struct begin *begin = ctx;
    struct chat_socket *socket = mem_zalloc(sizeof *socket);
    socket->websocket = websocket;
    socket->worker = begin->worker;
    socket->listener = begin->listener;
    socket->client = begin->client;
    buf_add_bytes(&socket->token, begin->token);
    list_init(&socket->waiting);
    if (sign_in(socket) != OK) {
        websocket_send(websocket, BYTES_LIT("{\"message\":\"Failed to authenticate user, please try again\"}"), true);
    }
    return socket;
}

static void on_taken(void *self)
{
    struct chat_socket *socket = self;
    stream_taken(&socket->stream);
}

static void on_stop(void *self)
{
    websocket_close(((struct chat_socket *)self)->websocket, CLOSE_GOING_AWAY, "shutting_down");
}

static void on_gone(void *self)
{
    struct chat_socket *socket = self;
    if (!list_empty(&socket->waiting)) {
        struct frame *first = container_of(socket->waiting.next, struct frame, link);
        inner_request_abandon(&first->inner, &first->text);
    }
    while (!list_empty(&socket->waiting)) {
        frame_free(container_of(socket->waiting.next, struct frame, link));
    }
    stream_close(&socket->stream);
    buf_free(&socket->token);
    free(socket);
}

static size_t on_held(const void *self)
{
    const struct chat_socket *socket = self;
    size_t held = 0;
    for (const struct list *link = socket->waiting.next; link != &socket->waiting; link = link->next) {
        held += container_of((struct list *)link, struct frame, link)->text.cap;
    }
    return held;
}

static const struct websocket_handler handler = {.open = on_open,
                                                 .message = on_message,
                                                 .taken = on_taken,
                                                 .stop = on_stop,
                                                 .gone = on_gone,
                                                 .held = on_held,
                                                 .message_max = LIMIT_SOCKET_BYTES};

static void chat_socket_accept(struct node_worker *worker, struct http_conn *conn, const struct http_request *request,
                               struct bytes headers)
{
    struct begin begin = {
        .worker = worker, .listener = hosts_find(conn, request), .token = websocket_offer(request, "")};
    http_conn_client(conn, request, &begin.client);
    websocket_accept(conn, headers, &handler, &begin);
}

struct module chat_socket_module = {.facade = &chat_facade, .facade_upgrade = chat_socket_accept};
