/* The load generator for writes and reads. All protocols share its loop, so it costs each system about the same. */
#ifndef BELFRY_BENCH_STORE_LOAD_H
#define BELFRY_BENCH_STORE_LOAD_H

#include "node/base/bytes.h"

struct store_link {
    int fd;
    unsigned port;
    struct buf in, out;
    struct store_client *client;     /* its first */
    struct nghttp2_session *session; /* of gRPC */
};

/* A client has one request under way at a time. */
struct store_client {
    struct store_link *link;
    size_t turn; /* the template of its last request */
    struct buf request;
    size_t request_sent; /* of gRPC */
    bool is_busy, has_ok_status;
    int64_t due_ns, succeeded_ns;
};

struct store_protocol {
    const char *name;
    bool is_multiplexed;
    /* Starts the client's request. */
    void (*send)(struct store_client *client, const char *path);
    /* Consumes link->in, and fills link->out. */
    void (*pump)(struct store_link *link);
    void (*close)(struct store_link *link); /* may be NULL */
};
extern const struct store_protocol store_http, store_resp, store_grpc;

/* Ends the client's request. `response` is printed if a failure is fatal. */
void store_client_finish(struct store_client *client, bool has_succeeded, struct bytes response);

#endif
