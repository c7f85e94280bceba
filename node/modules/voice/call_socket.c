#include "node/modules/voice/call_socket.h"

#include <stdlib.h>

#include "actors/facades/facade.h"
#include "node/codec/formats/phoenix.h"
#include "node/exec/services/signing.h"
#include "node/modules/voice/call_client.h"

enum { MESSAGE_BYTES = 64 * 1024, REFUSED = 4403, VERIFY_MS = 5000 };

struct call_socket {
    struct websocket *websocket;
    struct node_worker *worker;
    struct call_client *client;
    struct buf token;
    struct caller caller; /* as is_allowed has found */
    struct timer verify;
    struct list requests; /* of struct call_request */
    size_t held;          /* bytes of these */
};

/* A message that enters a channel or changes the devices. It may have to wait for remote rows. */
struct call_request {
    struct list link;
    struct call_socket *socket;
    struct call_entry entry;
    struct phoenix_message message; /* only what the reply needs; it points into `text` */
    size_t size;
    uint8_t text[];
};

/* ---- what clients say ---- */

static void reply(struct call_socket *socket, const struct phoenix_message *message, bool good)
{
    struct buf out = {0};
    phoenix_write(&out, message->join_ref, message->ref, message->topic, "phx_reply",
                  good ? BYTES_LIT("{\"status\":\"ok\",\"response\":{}}")
                       : BYTES_LIT("{\"status\":\"error\",\"response\":{\"reason\":\"unauthorized\"}}"));
    websocket_send(socket->websocket, buf_bytes(&out), true);
    buf_free(&out);
}

static bool is_allowed(struct call_socket *socket)
{
    return signing_verify_facade(socket->worker->node, FACADE_CALL_TOKEN, buf_bytes(&socket->token), &socket->caller) ==
           OK;
}

static void request_free(struct call_request *request)
{
    list_remove(&request->link);
    request->socket->held -= request->size;
    free(request);
}

static void on_entered(struct call_entry *entry)
{
    struct call_request *request = container_of(entry, struct call_request, entry);
    struct call_socket *socket = request->socket;
    reply(socket, &request->message, entry->err == OK);
    request_free(request);
    (void)conn_flush(websocket_conn(socket->websocket));
}

/* Copies the text to *room, and moves that on. A null in the message has no pointer, and stays so. */
static struct bytes keep_text(uint8_t **room, struct bytes text)
{
    if (text.ptr == NULL) {
        return text;
    }
    memcpy(*room, text.ptr, text.len);
    *room += text.len;
    return bytes_of(*room - text.len, text.len);
}

/* Replies to the message, now or later. devices: NULL for an onlooker. */
static void enter(struct call_socket *socket, const struct phoenix_message *message, struct id channel,
                  const struct call_devices *devices)
{
    size_t size = sizeof(struct call_request) + message->join_ref.len + message->ref.len + message->topic.len;
    struct call_request *request = mem_zalloc(size);
    uint8_t *room = request->text;
    request->socket = socket;
    request->size = size;
    request->message.join_ref = keep_text(&room, message->join_ref);
    request->message.ref = keep_text(&room, message->ref);
    request->message.topic = keep_text(&room, message->topic);
    request->entry = (struct call_entry){.caller = socket->caller,
                                         .channel = channel,
                                         .ref = request->message.join_ref,
                                         .speaks = devices != NULL,
                                         .devices = devices != NULL ? *devices : (struct call_devices){0},
                                         .done = on_entered};
    list_add_tail(&socket->requests, &request->link);
    socket->held += size;
    if (call_client_enter(socket->client, &request->entry)) {
        reply(socket, message, request->entry.err == OK);
        request_free(request);
    }
}

static void join(struct call_socket *socket, const struct phoenix_message *message, struct id channel)
{
    const struct form *form = &message->payload;
    struct call_devices devices = {.audio = !bytes_is(form_text(form, "isVoiceMuted"), "true"),
                                   .video = bytes_is(form_text(form, "isCamera"), "true")};
    if (is_allowed(socket) && call_client_find(socket->client, channel, message->join_ref) == NULL) {
        enter(socket, message, channel, bytes_is(form_text(form, "in"), "true") ? &devices : NULL);
    } else {
        reply(socket, message, false);
    }
}

/* Nothing is done for ice_candidate: the client's address is found when it asks. */
static void change(struct call_socket *socket, const struct phoenix_message *message, const struct call_ask *last)
{
    const struct form *form = &message->payload;
    struct id channel = last->place.channel;
    if (bytes_is(message->event, "device_event") && last->wish == CALL_SPEAK) {
        struct call_devices devices = last->devices;
        bool *device = bytes_is(form_text(form, "device"), "video") ? &devices.video : &devices.audio;
        *device = bytes_is(form_text(form, "event"), "true");
        enter(socket, message, channel, &devices);
        return;
    }
    reply(socket, message,
          !bytes_is(message->event, "sdp_answer") ||
              call_client_answer(socket->client, channel, message->join_ref, 0, form_text(form, "body")) == OK);
}

static void handle(struct call_socket *socket, const struct phoenix_message *message)
{
    static const char topic[] = "peer:signalling-";
    size_t len = sizeof topic - 1;
    struct id channel;
    if (bytes_is(message->topic, "phoenix")) {
        reply(socket, message, true);
        return;
    }
    bool named = message->topic.len > len && memcmp(message->topic.ptr, topic, len) == 0 &&
                 id_parse(bytes_of(message->topic.ptr + len, message->topic.len - len), &channel);
    if (!named) {
        reply(socket, message, false);
        return;
    }
    if (bytes_is(message->event, "phx_join")) {
        join(socket, message, channel);
        return;
    }
    if (bytes_is(message->event, "phx_leave")) {
        (void)call_client_leave(socket->client, channel, message->join_ref);
        reply(socket, message, true);
        return;
    }
    const struct call_ask *last = call_client_find(socket->client, channel, message->join_ref);
    if (last == NULL) {
        reply(socket, message, false);
    } else {
        change(socket, message, last);
    }
}

static void on_message(void *self, struct bytes text, bool is_text)
{
    struct call_socket *socket = self;
    struct phoenix_message message;
    struct arena arena = {0};
    if (is_text && phoenix_read(text, &arena, &message) == OK) {
        handle(socket, &message);
    } else {
        websocket_close(socket->websocket, CLOSE_UNSUPPORTED, "messages are JSON arrays of five");
    }
    arena_close(&arena);
}

/* ---- the connection ---- */

static void on_verify(struct timer *timer)
{
    struct call_socket *socket = container_of(timer, struct call_socket, verify);
    if (is_allowed(socket)) {
        worker_timer(&socket->worker->worker, timer, VERIFY_MS);
    } else {
        websocket_close(socket->websocket, REFUSED, "revoked");
    }
}

struct begin {
    struct node_worker *worker;
    struct bytes token;
};

static void *on_open(struct websocket *websocket, void *ctx)
{
    const struct begin *begin = ctx;
    struct call_socket *socket = mem_zalloc(sizeof *socket);
    socket->websocket = websocket;
    socket->worker = begin->worker;
    socket->client = call_client_new(begin->worker, websocket, true);
    buf_add_bytes(&socket->token, begin->token);
    list_init(&socket->requests);
    socket->verify.fire = on_verify;
    worker_timer(&socket->worker->worker, &socket->verify, VERIFY_MS);
    return socket;
}

static void on_stop(void *self)
{
    websocket_close(((struct call_socket *)self)->websocket, CLOSE_GOING_AWAY, "shutting_down");
}

static void on_gone(void *self)
{
    struct call_socket *socket = self;
    timers_clear(&socket->worker->worker.timers, &socket->verify);
    call_client_free(socket->client);
    while (!list_empty(&socket->requests)) {
        request_free(container_of(socket->requests.next, struct call_request, link));
    }
    buf_free(&socket->token);
    free(socket);
}

static size_t on_held(const void *self)
{
    const struct call_socket *socket = self;
    return socket->held + call_client_held(socket->client);
}

static const struct websocket_handler handler = {.open = on_open,
                                                 .message = on_message,
                                                 .stop = on_stop,
                                                 .gone = on_gone,
                                                 .held = on_held,
                                                 .message_max = MESSAGE_BYTES};

/* The request's facade has checked its token, which is in the query. */
static void call_socket_accept(struct node_worker *worker, struct http_conn *conn, const struct http_request *request,
                               struct bytes headers)
{
    struct arena arena = {0};
    struct form query;
    struct begin begin = {.worker = worker};
    form_decode_urlencoded(request->query, &arena, &query);
    begin.token = form_text(&query, "token");
    websocket_accept(conn, headers, &handler, &begin);
    arena_close(&arena);
}

struct module call_socket_module = {.facade = &beep_facade, .facade_upgrade = call_socket_accept};
