/* How a module handles messages of /v1/ws (struct module, `socket`). socket_text.h defines the messages. Everything
 * here runs on the socket's worker. */
#ifndef BELFRY_SOCKET_EXTENSION_H
#define BELFRY_SOCKET_EXTENSION_H

#include "node/api/streams/socket_text.h"
#include "node/api/streams/streams.h"
#include "node/http/websocket.h"

struct socket;
struct socket_call;

/* Each socket has this many zeroed bytes for each extension: the `state` of the functions below. */
enum { SOCKET_STATE_BYTES = 24 };

/* Returns OK if the client gets, or has got, a reply; the socket may be freed by then. Any other result is sent to the
 * client. */
typedef enum err socket_handler(struct socket *socket, void *state, const struct socket_message *message);

/* Every member is optional. */
struct socket_extension {
    socket_handler *handlers[MESSAGE_TYPES];
    /* The client's first token was accepted. */
    void (*signed_in)(struct socket *socket, void *state);
    /* The socket is closing, and frees the calls that the extension has not finished. This may run twice. */
    void (*closing)(void *state);
    /* The connection is gone. */
    void (*closed)(struct socket *socket, void *state);
    /* The bytes that the extension has allocated for this socket. */
    size_t (*held)(const void *state);
};

struct websocket *socket_websocket(const struct socket *socket);
struct node_worker *socket_worker(const struct socket *socket);
/* Whether the client has sent a token that is still valid. */
bool socket_is_signed_in(const struct socket *socket);
/* The newest token and its claims. They are empty before the first, and remain after the last has expired. */
struct bytes socket_token(const struct socket *socket);
const struct claims *socket_claims(const struct socket *socket);
void socket_reply_ok(const struct socket *socket, const struct socket_message *message);

/* A request that authorises a message, and counts it for the rate limits. The socket reports a refusal itself. */
struct socket_request {
    struct buf text; /* HTTP/1.1 (socket_text.h); the call takes it over */
    /* The request has succeeded. `data` is the call's copy, and lives until socket_call_finish. */
    void (*accepted)(struct socket *socket, void *state, struct socket_call *call, void *data);
    void *state;
    struct bytes data;
};
/* Errors: ERR_SHUTTING_DOWN, ERR_TOO_MANY_CALLS. */
enum err socket_may_call(const struct socket *socket) MUST_USE;
/* Needs socket_may_call. The socket may be freed afterwards. */
void socket_call_start(struct socket *socket, const struct socket_message *message, struct socket_request *request);
/* Replies to the message of an accepted call, and frees the call. `limit` is the detail of ERR_LIMIT_REACHED. The
 * socket may be freed afterwards. */
void socket_call_finish(struct socket_call *call, enum err err, const char *limit);

#endif
