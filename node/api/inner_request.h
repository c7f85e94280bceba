/* A request inside another protocol, such as a message of a WebSocket. The node carries it out, refuses it and logs it
 * as if it had come by HTTP (request.c). */
#ifndef BELFRY_INNER_REQUEST_H
#define BELFRY_INNER_REQUEST_H

#include "actors/kind.h"
#include "node/core/node.h"

/* What a client begins to listen to, for stream_add. */
struct inner_stream {
    const struct kind *kind;
    const struct op *op;
    const void *in;
    uint64_t cursor;
    struct buf *place;   /* for stream_keep_place */
    struct bytes events; /* the first ones (node/base/event_list.h) */
};

struct inner_request {
    /* The owner sets these. */
    struct conn *conn;                    /* the connection of the other protocol */
    const struct http_listener *listener; /* for the rate limits */
    const struct http_client *client;
    /* A page of another site sends it: operations and pages that need no token are refused (ERR_CROSS_SITE). */
    bool foreign;
    struct bytes text; /* the request as HTTP/1.1; must not move or change until the request has ended */
    /* The request has ended with this answer, which is good until the function returns. The function may free the
     * inner_request. */
    void (*answered)(struct inner_request *inner, const struct http_reply *reply);
    /* The same for an operation that streams, unless it is refused. NULL: the client wants no stream. Else it wants
     * nothing but a stream: other operations do not exist for it. */
    void (*streams)(struct inner_request *inner, const struct inner_stream *stream);
    /* For request.c only. */
    struct http_parser *parser;
    struct http_request http;
    struct request *request;
};

/* The request may end before this returns. */
void inner_request_start(struct node_worker *worker, struct inner_request *inner);
/* Nobody waits for the answer any more: the request ends without one. `text` holds inner->text. A request that
 * must go on takes that buffer, and leaves it empty. */
void inner_request_abandon(struct inner_request *inner, struct buf *text);

#endif
