#include "node/api/streams/socket.h"

#include <stdlib.h>

#include "node/api/access/authenticate.h"
#include "node/api/access/browser.h"
#include "node/api/access/rate_limits.h"
#include "node/api/inner_request.h"
#include "node/api/responses/health_detail.h"
#include "node/api/routing/hosts.h"
#include "node/api/streams/socket_extension.h"
#include "node/base/json_text.h"
#include "node/core/module.h"
#include "node/http/cors.h"
#include "node/partition/partition.h"
#include "node/time/stamp.h"

/* A code of our own choice. It tells the client to get another token before it connects again. */
enum { CLOSE_UNAUTHORIZED = 4401 };
enum { SOURCE_BYTES = 6 << 10 /* about as much memory as streams.c needs for a source */ };

struct extension_slot {
    const struct socket_extension *extension;
    _Alignas(uint64_t) uint8_t state[SOCKET_STATE_BYTES];
};

struct socket {
    struct websocket *websocket;
    struct node_worker *worker;
    const struct http_listener *listener; /* of the handshake, as the client is */
    struct http_client client;
    bool foreign;         /* a page of another site has opened it */
    struct buf token;     /* the newest token of the client; its calls are made with it */
    struct stream stream; /* open as soon as the client has sent a token */
    /* Closes the socket if no token comes in time, with this code and reason. */
    struct timer sign_in;
    unsigned close;
    const char *reason;
    struct list calls, sources; /* lists of struct socket_call and struct socket_source */
    unsigned calls_len, sources_len;
    size_t held;   /* bytes in the buffers of `calls` and `sources` */
    bool stopping; /* the node stops: the socket closes when its calls are answered */
    size_t slots_len;
    struct extension_slot slots[];
};

/* A call, a subscription or an extension's request that is under way. */
struct socket_call {
    struct list link;
    enum message_type type;
    struct socket *socket;
    struct inner_request inner;
    struct buf text;
    struct message_id id;
    struct buf name; /* of the source for a subscription; as in struct socket_source */
    /* Messages to one channel are sent one after the other, so that they keep their order. */
    struct id posts_to; /* none: the call sends no message */
    bool is_queued;     /* it waits for the one before, and has not started */
    /* Of struct socket_request. */
    void (*accepted)(struct socket *socket, void *state, struct socket_call *call, void *data);
    void *state;
    bool is_accepted; /* the extension has it now */
    _Alignas(max_align_t) uint8_t data[];
};

struct socket_source {
    struct list link;
    struct stream_source *source;
    struct buf name; /* a JSON string, because each event says it again */
};

/* ---- output ---- */

static void say(const struct socket *socket, struct buf *text)
{
    websocket_send(socket->websocket, buf_bytes(text), true);
    buf_free(text);
}

static void say_ok(const struct socket *socket, struct message_id id)
{
    struct buf out = {0};
    socket_text_ok(&out, id);
    say(socket, &out);
}

/* `limit` is the detail if `err` is ERR_LIMIT_REACHED. */
static void refuse(const struct socket *socket, struct message_id id, enum err err, const char *limit,
                   const struct field_errors *errors)
{
    char request_id[ID_TEXT_BYTES + 1] = "";
    struct node_worker *worker = socket->worker;
    struct buf out = {0};
    id_format(id_make(stamp_now(worker->node).now_ms, 0, random_u64(&worker->worker.random)), request_id);
    char unhealthy[HEALTH_DETAIL_BYTES];
    const char *detail = health_detail(worker->node, err, unhealthy) ? unhealthy : err_detail(err);
    socket_text_error(&out, id, err, err == ERR_LIMIT_REACHED ? limit : detail, request_id, errors);
    say(socket, &out);
}

/* ---- sources ---- */

static struct buf quote(struct bytes name)
{
    struct buf out = {0};
    json_text_add_safe(&out, name);
    return out;
}

static struct socket_source *find_source(const struct socket *socket, struct bytes name)
{
    for (struct list *link = socket->sources.next; link != &socket->sources; link = link->next) {
        struct socket_source *source = container_of(link, struct socket_source, link);
        if (bytes_eq(buf_bytes(&source->name), name)) {
            return source;
        }
    }
    return NULL;
}

/* The client listens to the source, or has asked for it. */
static bool has_source(const struct socket *socket, struct bytes name)
{
    for (struct list *link = socket->calls.next; link != &socket->calls; link = link->next) {
        if (bytes_eq(buf_bytes(&container_of(link, struct socket_call, link)->name), name)) {
            return true;
        }
    }
    return find_source(socket, name) != NULL;
}

static void source_free(struct socket *socket, struct socket_source *source)
{
    list_remove(&source->link);
    socket->sources_len--;
    socket->held -= source->name.cap;
    buf_free(&source->name);
    free(source);
}

static void sources_free(struct socket *socket)
{
    while (!list_empty(&socket->sources)) {
        source_free(socket, container_of(socket->sources.next, struct socket_source, link));
    }
}

static void on_events(struct stream *stream, void *tag, struct bytes events)
{
    const struct socket *socket = stream->owner;
    const struct socket_source *source = tag;
    struct listed_event event;
    size_t frame;
    while (event_list_next(&events, &event)) {
        struct buf *out = websocket_begin(socket->websocket, &frame);
        if (out == NULL) {
            return;
        }
        socket_text_event(out, buf_bytes(&source->name), &event);
        websocket_end(socket->websocket, frame);
    }
}

/* The other sources of the socket go on. */
static void on_failed(struct stream *stream, void *tag, const char *reason)
{
    struct socket *socket = stream->owner;
    struct socket_source *source = tag;
    struct buf list = {0};
    stream_end_event(&list, reason);
    on_events(stream, source, buf_bytes(&list));
    buf_free(&list);
    stream_remove(source->source);
    source_free(socket, source);
    (void)conn_flush(stream->conn);
}

/* ---- the end ---- */

static void on_stop(void *self)
{
    struct socket *socket = self;
    socket->stopping = true;
    if (socket->calls_len == 0) {
        websocket_close(socket->websocket, CLOSE_GOING_AWAY, "shutting_down");
    }
}

static void call_free(struct socket_call *call);

/* The socket is closing, so the calls that extensions have get no answer. */
static void stop_extensions(struct socket *socket)
{
    for (size_t i = 0; i < socket->slots_len; i++) {
        if (socket->slots[i].extension->closing != NULL) {
            socket->slots[i].extension->closing(socket->slots[i].state);
        }
    }
    for (struct list *link = socket->calls.next, *next; link != &socket->calls; link = next) {
        struct socket_call *call = container_of(link, struct socket_call, link);
        next = link->next;
        if (call->is_accepted) {
            call_free(call);
        }
    }
}

static void on_ended(struct stream *stream)
{
    static const struct {
        const char *reason;
        unsigned code;
    } codes[] = {{"token_expired", CLOSE_UNAUTHORIZED},
                 {"revoked", CLOSE_UNAUTHORIZED},
                 {"too_slow", CLOSE_TRY_LATER},
                 {"no_quorum", CLOSE_TRY_LATER}};
    struct socket *socket = stream->owner;
    unsigned code = CLOSE_INTERNAL;
    sources_free(socket);
    stop_extensions(socket);
    if (strcmp(stream->reason, "shutting_down") == 0) {
        on_stop(socket);
        return;
    }
    for (size_t i = 0; i < ARRAY_LEN(codes); i++) {
        code = strcmp(stream->reason, codes[i].reason) == 0 ? codes[i].code : code;
    }
    websocket_close(socket->websocket, code, stream->reason);
}

/* ---- tokens ---- */

static void close_soon(struct socket *socket, int64_t in_ms, unsigned code, const char *reason)
{
    socket->close = code;
    socket->reason = reason;
    worker_timer(&socket->worker->worker, &socket->sign_in, in_ms);
}

static void on_sign_in_late(struct timer *timer)
{
    const struct socket *socket = container_of(timer, struct socket, sign_in);
    websocket_close(socket->websocket, socket->close, socket->reason);
}

static enum err open_stream(struct socket *socket, const struct claims *claims)
{
    socket->stream = (struct stream){.worker = socket->worker,
                                     .conn = websocket_conn(socket->websocket),
                                     .claims = *claims,
                                     .write = on_events,
                                     .failed = on_failed,
                                     .ended = on_ended,
                                     .owner = socket};
    TRY(stream_open(&socket->stream));
    for (size_t i = 0; i < socket->slots_len; i++) {
        if (socket->slots[i].extension->signed_in != NULL) {
            socket->slots[i].extension->signed_in(socket, socket->slots[i].state);
        }
    }
    timers_clear(&socket->worker->worker.timers, &socket->sign_in);
    return OK;
}

/* A later token must belong to the same account, because the sources do. */
static enum err sign_in(struct socket *socket, struct bytes token)
{
    struct node_worker *worker = socket->worker;
    const struct token_entry *entry;
    TRY(partition_is_stalled(worker->node) ? ERR_NO_QUORUM : OK);
    TRY(authenticate_or_refuse(worker, NULL, token, &entry));
    struct claims claims = authenticate_claims(entry, socket->listener);
    const struct claims *before = &socket->stream.claims;
    if (socket->stream.open && claims.is_key && !id_eq(claims.session, before->session)) {
        return ERR_FORBIDDEN; /* its scopes may not cover the sources */
    }
    TRY(socket->stream.open ? stream_renew(&socket->stream, &claims) : open_stream(socket, &claims));
    socket->token.len = 0;
    buf_add_bytes(&socket->token, token);
    return OK;
}

/* ---- calls ---- */

static void call_free(struct socket_call *call)
{
    list_remove(&call->link);
    call->socket->calls_len--;
    call->socket->held -= call->text.cap + call->name.cap;
    buf_free(&call->text);
    buf_free(&call->name);
    free(call);
}

/* The oldest call that sends a message to the channel; NULL: there is none. */
static struct socket_call *find_post(const struct socket *socket, struct id channel)
{
    for (struct list *link = socket->calls.next; !id_is_none(channel) && link != &socket->calls; link = link->next) {
        struct socket_call *call = container_of(link, struct socket_call, link);
        if (id_eq(call->posts_to, channel)) {
            return call;
        }
    }
    return NULL;
}

/* The call has its answer. The socket may be freed afterwards. */
static void call_end(struct socket_call *call)
{
    struct socket *socket = call->socket;
    struct id channel = call->posts_to;
    call_free(call);
    if (socket->stopping && socket->calls_len == 0) {
        on_stop(socket);
        return;
    }
    struct socket_call *next = conn_flush(websocket_conn(socket->websocket)) ? find_post(socket, channel) : NULL;
    if (next != NULL && next->is_queued) {
        next->is_queued = false;
        inner_request_start(socket->worker, &next->inner);
    }
}

void socket_call_finish(struct socket_call *call, enum err err, const char *limit)
{
    if (err == OK) {
        say_ok(call->socket, call->id);
    } else {
        refuse(call->socket, call->id, err, limit, &(struct field_errors){0});
    }
    call_end(call);
}

static void on_answered(struct inner_request *inner, const struct http_reply *reply)
{
    struct socket_call *call = container_of(inner, struct socket_call, inner);
    struct buf out = {0};
    if (call->type == MESSAGE_CALL) {
        socket_text_result(&out, call->id, reply);
    } else if (reply->status >= 300) {
        socket_text_refused(&out, call->id, reply);
    } else if (call->accepted != NULL) {
        call->is_accepted = true;
        call->accepted(call->socket, call->state, call, call->data);
        return;
    } else { /* a subscription that is taken is answered by on_streams */
        socket_text_ok(&out, call->id);
    }
    say(call->socket, &out);
    call_end(call);
}

static void on_streams(struct inner_request *inner, const struct inner_stream *begins)
{
    struct socket_call *call = container_of(inner, struct socket_call, inner);
    struct socket *socket = call->socket;
    if (!socket->stream.open) { /* the node has ended the stream meanwhile, and the socket ends too */
        call_end(call);
        return;
    }
    struct socket_source *source = mem_zalloc(sizeof *source);
    source->name = call->name;
    call->name = (struct buf){0};
    list_add_tail(&socket->sources, &source->link);
    socket->sources_len++;
    struct bytes events = begins->events;
    struct buf ok = {0};
    socket_text_subscribed(&ok, call->id, event_list_take_start(&events));
    say(socket, &ok);
    on_events(&socket->stream, source, events);
    source->source = stream_add(&socket->stream, begins->kind, begins->op, begins->in, begins->cursor, source);
    stream_keep_place(source->source, begins->place);
    call_end(call);
}

/* The channel to which a call sends a message; none if it does something else. */
static struct id post_target(const struct socket_message *message)
{
    static const char before[] = "/v1/channels/";
    struct bytes rest = message->path, path = bytes_cut(&rest, '?');
    struct id channel;
    if (message->type != MESSAGE_CALL || !socket_message_is_post(message) ||
        !bytes_start_with(path, BYTES_LIT(before))) {
        return (struct id){{0}};
    }
    rest = bytes_of(path.ptr + sizeof before - 1, path.len - (sizeof before - 1));
    return id_parse(bytes_cut(&rest, '/'), &channel) && bytes_is(rest, "messages") ? channel : (struct id){{0}};
}

/* name: of the source for a subscription, quoted. The socket may be freed afterwards. */
static void start_call(struct socket *socket, const struct socket_message *message, struct bytes name,
                       struct socket_request *request)
{
    struct socket_call *call = mem_zalloc(sizeof *call + request->data.len);
    call->socket = socket;
    call->type = (enum message_type)message->type;
    call->id = socket_message_id(message);
    call->accepted = request->accepted;
    call->state = request->state;
    if (request->data.len > 0) {
        memcpy(call->data, request->data.ptr, request->data.len);
    }
    call->text = request->text;
    request->text = (struct buf){0};
    if (message->type == MESSAGE_SUBSCRIBE) { /* without more room: a source keeps it */
        call->name = (struct buf){mem_copy(name.ptr, name.len), name.len, name.len};
    }
    call->inner = (struct inner_request){.conn = websocket_conn(socket->websocket),
                                         .listener = socket->listener,
                                         .client = &socket->client,
                                         .foreign = socket->foreign,
                                         .text = buf_bytes(&call->text),
                                         .answered = on_answered,
                                         .streams = call->type == MESSAGE_SUBSCRIBE ? on_streams : NULL};
    call->posts_to = post_target(message);
    call->is_queued = find_post(socket, call->posts_to) != NULL;
    list_add_tail(&socket->calls, &call->link);
    socket->calls_len++;
    socket->held += call->text.cap + call->name.cap;
    if (!call->is_queued) {
        inner_request_start(socket->worker, &call->inner);
    }
}

void socket_call_start(struct socket *socket, const struct socket_message *message, struct socket_request *request)
{
    start_call(socket, message, BYTES_NONE, request);
}

enum err socket_may_call(const struct socket *socket)
{
    return socket->stopping ? ERR_SHUTTING_DOWN : socket->calls_len == LIMIT_SOCKET_CALLS ? ERR_TOO_MANY_CALLS : OK;
}

/* ---- for extensions ---- */

struct websocket *socket_websocket(const struct socket *socket)
{
    return socket->websocket;
}

struct node_worker *socket_worker(const struct socket *socket)
{
    return socket->worker;
}

bool socket_is_signed_in(const struct socket *socket)
{
    return socket->stream.open;
}

struct bytes socket_token(const struct socket *socket)
{
    return buf_bytes(&socket->token);
}

const struct claims *socket_claims(const struct socket *socket)
{
    return &socket->stream.claims;
}

void socket_reply_ok(const struct socket *socket, const struct socket_message *message)
{
    say_ok(socket, socket_message_id(message));
}

/* ---- messages ---- */

/* Each of these functions returns OK if the client gets, or has got, an answer. Then the socket may be freed already.
 * For an error the caller answers. */

/* Counts the message as a request of the client's address, like any request with a wrong token. */
static bool may_try_token(const struct socket *socket)
{
    struct node_worker *worker = socket->worker;
    struct rate_caller caller = {.address = &socket->client.address};
    struct buf headers = {0};
    unsigned wait_s;
    bool may = rate_limits_take(worker, socket->listener, RATE_READ, &caller, clock_boot_ns(worker->node->clock),
                                &headers, &wait_s);
    buf_free(&headers);
    return may;
}

static enum err on_auth(struct socket *socket, const struct socket_message *message)
{
    TRY(may_try_token(socket) ? OK : ERR_RATE_LIMITED);
    TRY(sign_in(socket, message->token));
    say_ok(socket, socket_message_id(message));
    return OK;
}

static enum err on_subscribe(struct socket *socket, const struct socket_message *message)
{
    struct socket_request request = {0};
    struct buf name = quote(message->source);
    enum err err = socket_may_call(socket);
    err = err == OK && has_source(socket, buf_bytes(&name)) ? ERR_CONFLICT : err;
    err = err == OK && socket->sources_len >= LIMIT_SOCKET_SOURCES ? ERR_LIMIT_REACHED : err;
    if (err == OK) {
        socket_text_subscribe(&request.text, message, buf_bytes(&socket->token));
        start_call(socket, message, buf_bytes(&name), &request);
    }
    buf_free(&name);
    return err;
}

static enum err on_unsubscribe(struct socket *socket, const struct socket_message *message)
{
    struct buf name = quote(message->source);
    struct socket_source *source = find_source(socket, buf_bytes(&name));
    buf_free(&name);
    if (source == NULL) {
        return ERR_NOT_FOUND;
    }
    stream_remove(source->source);
    source_free(socket, source);
    say_ok(socket, socket_message_id(message));
    return OK;
}

static enum err on_call(struct socket *socket, const struct socket_message *message)
{
    struct socket_request request = {0};
    TRY(socket_may_call(socket));
    socket_text_call(&request.text, message, buf_bytes(&socket->token));
    start_call(socket, message, BYTES_NONE, &request);
    return OK;
}

static enum err dispatch(struct socket *socket, const struct socket_message *message)
{
    static enum err (*const handlers[MESSAGE_TYPES])(struct socket *, const struct socket_message *) = {
        [MESSAGE_AUTH] = on_auth,
        [MESSAGE_SUBSCRIBE] = on_subscribe,
        [MESSAGE_UNSUBSCRIBE] = on_unsubscribe,
        [MESSAGE_CALL] = on_call};
    if (handlers[message->type] != NULL) {
        return handlers[message->type](socket, message);
    }
    for (size_t i = 0; i < socket->slots_len; i++) {
        socket_handler *handle = socket->slots[i].extension->handlers[message->type];
        if (handle != NULL) {
            return handle(socket, socket->slots[i].state, message);
        }
    }
    return ERR_NOT_FOUND;
}

static void on_message(void *self, struct bytes text, bool is_text)
{
    struct socket *socket = self;
    struct arena arena = {0};
    struct field_errors errors = {0};
    struct socket_message message = {{0}};
    if (!is_text) {
        websocket_close(socket->websocket, CLOSE_UNSUPPORTED, "messages are JSON in text frames");
        return;
    }
    enum err err = socket_message_read(text, &arena, &message, &errors);
    err = err == OK ? dispatch(socket, &message) : err;
    if (err != OK) {
        _Static_assert(LIMIT_SOCKET_SOURCES == 200, "the detail names it");
        refuse(socket, socket_message_id(&message), err,
               "A WebSocket may have at most 200 subscriptions: unsubscribe from one first", &errors);
    }
    arena_close(&arena);
}

/* ---- the connection ---- */

static void on_taken(void *self)
{
    struct socket *socket = self;
    stream_taken(&socket->stream);
}

/* Calls may wait for a long time, and sources last as long as the socket. */
static size_t on_held(const void *self)
{
    const struct socket *socket = self;
    size_t held = socket->held + socket->sources_len * SOURCE_BYTES;
    for (size_t i = 0; i < socket->slots_len; i++) {
        if (socket->slots[i].extension->held != NULL) {
            held += socket->slots[i].extension->held(socket->slots[i].state);
        }
    }
    return held;
}

static void on_gone(void *self)
{
    struct socket *socket = self;
    timers_clear(&socket->worker->worker.timers, &socket->sign_in);
    stop_extensions(socket);
    while (!list_empty(&socket->calls)) {
        struct socket_call *call = container_of(socket->calls.next, struct socket_call, link);
        if (!call->is_queued) {
            inner_request_abandon(&call->inner, &call->text);
        }
        call_free(call);
    }
    for (size_t i = 0; i < socket->slots_len; i++) {
        if (socket->slots[i].extension->closed != NULL) {
            socket->slots[i].extension->closed(socket, socket->slots[i].state);
        }
    }
    stream_close(&socket->stream);
    sources_free(socket);
    buf_free(&socket->token);
    free(socket);
}

struct begin {
    struct node_worker *worker;
    const struct http_listener *listener;
    struct http_client client;
    bool foreign;
    struct bytes token;
};

static void *on_open(struct websocket *websocket, void *ctx)
{
    const struct begin *begin = ctx;
    size_t len;
    const struct socket_extension *const *extensions = modules_socket_extensions(&len);
    struct socket *socket = mem_zalloc(sizeof *socket + len * sizeof socket->slots[0]);
    socket->slots_len = len;
    for (size_t i = 0; i < len; i++) {
        socket->slots[i].extension = extensions[i];
    }
    socket->websocket = websocket;
    socket->worker = begin->worker;
    socket->listener = begin->listener;
    socket->client = begin->client;
    socket->foreign = begin->foreign;
    socket->sign_in.fire = on_sign_in_late;
    list_init(&socket->calls);
    list_init(&socket->sources);
    enum err err = begin->token.len > 0 ? sign_in(socket, begin->token) : OK;
    if (err != OK) {
        close_soon(socket, 1, err == ERR_UNAUTHORIZED ? CLOSE_UNAUTHORIZED : CLOSE_TRY_LATER, err_code(err));
    } else if (!socket->stream.open && !conn_is_local(websocket_conn(websocket))) {
        close_soon(socket, LIMIT_SIGN_IN_MS, CLOSE_UNAUTHORIZED, err_code(ERR_UNAUTHORIZED));
    }
    return socket;
}

static const struct websocket_handler handler = {.open = on_open,
                                                 .message = on_message,
                                                 .taken = on_taken,
                                                 .stop = on_stop,
                                                 .gone = on_gone,
                                                 .held = on_held,
                                                 .message_max = LIMIT_SOCKET_BYTES};

/* The token of the handshake comes from the Authorization header, or from a subprotocol, because pages in browsers
 * cannot set the header. Browsers add neither by themselves, so any page may open a socket for calls that need a token.
 * They do add cookies, and no browser keeps a page of another site from opening a socket: so a cookie needs an Origin
 * of ours. */
enum err socket_handshake_token(const struct node_worker *worker, const struct http_request *request, struct bytes *out)
{
    static const char prefix[] = "bearer.";
    struct bytes offer = websocket_offer(request, prefix);
    *out = authenticate_bearer(request);
    if (out->len == 0 && offer.len > 0) {
        *out = bytes_of(offer.ptr + sizeof prefix - 1, offer.len - (sizeof prefix - 1));
    }
    return out->len > 0 ? OK : browser_cookie(worker, request, out);
}

/* Calls without a token must not do for a page what CORS forbids it: it could guess passwords from the addresses of its
 * visitors, or read what only their network can reach. */
static bool is_foreign(const struct node_worker *worker, const struct http_request *request)
{
    return strcmp(worker->cors_origins, "*") != 0 && cors_is_foreign(worker->cors_origins, request);
}

static void accept_socket(struct node_worker *worker, struct http_conn *conn, const struct http_request *request,
                          struct bytes headers)
{
    struct begin begin = {
        .worker = worker, .listener = hosts_find(conn, request), .foreign = is_foreign(worker, request)};
    CHECK(socket_handshake_token(worker, request, &begin.token) == OK); /* as socket_page has found */
    http_conn_client(conn, request, &begin.client);
    websocket_accept(conn, headers, &handler, &begin);
}

int socket_page(struct node *node, const struct http_request *request, struct page_out *out)
{
    struct bytes token, protocol = websocket_offer(request, "belfry");
    out->err = socket_handshake_token(out->worker, request, &token);
    if (out->err == OK && token.len > 0) {
        const struct token_entry *entry;
        out->err = authenticate_or_refuse(out->worker, NULL, token, &entry);
    }
    if (out->err == OK && token.len > 0 && partition_is_stalled(node)) {
        out->err = ERR_NO_QUORUM;
    }
    if (out->err != OK) {
        return err_status(out->err);
    }
    out->err = websocket_check(request, bytes_is(protocol, "belfry") ? protocol : BYTES_NONE, out->headers);
    out->upgrade = accept_socket;
    return 101;
}
