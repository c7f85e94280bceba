/* The API that an HTTP listener speaks: all that differs between /v1 and the facades, in the order in which a request
 * needs it. The steps in request.c call this table, and never ask which API they serve. */
#ifndef BELFRY_API_LISTENER_API_H
#define BELFRY_API_LISTENER_API_H

#include "node/api/flow.h"
#include "node/core/node.h"
#include "node/crypto/token.h"

struct request;

/* A request whose body has not arrived yet. */
struct request_head {
    struct node_worker *worker;
    const struct facade *facade;
    const struct http_request *http;
    const struct net_address *client; /* only for find_sender */
};

struct listener_api {
    size_t (*body_limit)(const struct request_head *head);
    /* Whose share of memory the body takes. NULL: that of the client's address. */
    const struct token_entry *(*find_sender)(const struct request_head *head);
    /* Sets request.match. FLOW_FAIL without an error: the response is complete. */
    enum flow_next (*route)(struct request *request);
    /* Sets request.caller, who must have this role. */
    enum flow_next (*authenticate)(struct request *request, enum role role);
    /* Whose rate limits count the request. May be NULL: the caller's. */
    struct id (*rate_account)(const struct request *request);
    /* Sets request.in, and what request.call knows of this API. */
    enum err (*decode)(struct request *request);
    /* Gives request.stream its events. */
    void (*add_source)(struct request *request);
    /* Sets the status, type and body of a failure. */
    void (*fail)(struct request *request, enum err err);
    /* Whether a page of this origin, which --cors-origins names, may send its cookies. */
    bool (*accepts_cookies)(const struct request *request, struct bytes origin);
    const char *stream_greeting; /* the first bytes of an event stream */
    bool resumes_streams;        /* from Last-Event-ID */
    bool hints_leaders;          /* node_urls.h */
    bool has_foreign_statuses;   /* a 500 can be the client's error */
};

extern const struct listener_api listener_api_v1;
/* For a listener with this facade, or without one. */
const struct listener_api *listener_api_of(const struct facade *facade);

#endif
