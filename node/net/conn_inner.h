/* The inside of a connection, for conn.c, conn_ends.c, conn_memory.c, server.c and handover.c only. */
#ifndef BELFRY_NET_CONN_INNER_H
#define BELFRY_NET_CONN_INNER_H

#include "node/net/accept_queue.h"
#include "node/net/server.h"
#include "node/net/tls.h"

enum { TURN_NS = 300 * 1000 /* a turn's time for connections that send many messages */ };

/* A TCP socket, or the operator's Unix socket. */
union endpoint {
    uv_handle_t handle;
    uv_stream_t stream;
    uv_tcp_t tcp;
    uv_pipe_t pipe;
};

struct listener {
    struct list link;
    struct server *server;
    bool local;
    int fd;
    struct accept_queue queue;
    struct service service;
    union endpoint uv;
};

enum conn_state {
    CONN_OPEN,     /* input goes to the protocol */
    CONN_HELD,     /* a message is being handled */
    CONN_ENDING,   /* the last output is on its way */
    CONN_LINGERING /* our side is closed */
};

struct conn {
    struct list link, waiting, round, deferred;
    struct server *server;
    struct listener *listener;       /* NULL: it was handed over; gone when the server drains */
    const struct protocol *protocol; /* NULL: the connection was not accepted */
    void *self;
    union endpoint uv;
    struct timer timer;
    int64_t deadline_ms;
    int64_t rest_ms; /* time for the rest of the message that has begun; 0: no message has begun */
    enum conn_state state;
    enum conn_end how;
    bool local, closing, peer_done, one_way, running, writing, reading;
    bool paused;  /* messages wait until the output is sent */
    bool parked;  /* handed over with a message that waits for server_resume_parked (handover.h) */
    bool proxied; /* the address belongs to a trusted proxy */
    bool begins;  /* the first bytes may name the client of a trusted proxy (proxy_header.h) */
    struct net_address address;
    char remote[NET_ADDRESS_TEXT];
    struct buf in;   /* must not move while a message is held */
    size_t at, used; /* place and length of the present message in `in` */
    struct buf more; /* input that came while a message was held */
    struct buf out;  /* output not yet given to the kernel */
    struct buf sending;
    struct tls *tls;          /* NULL: the client speaks without TLS */
    struct buf wire;          /* `out`, and what TLS itself says, enciphered; not yet given to the kernel */
    size_t held, fixed_bytes; /* as last counted in MEMORY_BUFFERS and MEMORY_CONNECTIONS */
    struct ticket body;       /* of the present message, if it is large */
    struct memory_claim output;
    bool is_body_refused, keeps_output_claim;
    bool has_turn;   /* it was deferred, and its next read is due */
    bool is_hurried; /* its last output gets no more time for progress */
    size_t input_at_progress;
    uint64_t taken_at_progress;
    size_t ignored; /* bytes thrown away since conn_one_way */
    uint64_t sent;  /* bytes given to the kernel, or waiting for it in `sending` */
    int64_t held_ns;
    uv_write_t write;
    uv_shutdown_t shutdown;
};

/* Adds a connection that has no socket yet. */
struct conn *server_add_conn(struct server *server, bool local);
/* Accepts connections at a bound socket, which the server owns from now on. Errors: ERR_IO. */
enum err server_add_listener(struct server *server, int fd, bool local, const struct service *service) MUST_USE;
/* Sets the client's address. */
void conn_set_address(struct conn *conn, const struct net_address *address);
/* The connection begins to speak a protocol. */
void conn_open(struct conn *conn, const struct service *service);
/* The connection begins to read. */
void conn_begin(struct conn *conn);
/* Handles input and sends output, as far as both are possible at the moment. */
void conn_process(struct conn *conn);
/* Its two halves. The second must follow the first within the turn. */
void conn_handle(struct conn *conn);
void conn_send(struct conn *conn);
/* Input has come. It is handled when the round is full, or at the end of the turn. */
void server_add_to_round(struct conn *conn);
/* The node stops: ends the connection, unless a message is under way. */
void conn_stop(struct conn *conn);
/* Leaves the input in the kernel, and the socket out of the poll set. conn_send reads again when that is possible. */
void conn_stop_reading(struct conn *conn);
void conn_read_deferred(struct conn *conn);

void conn_memory_begin(struct conn *conn);
/* Counts the buffers again. It may close the connection. */
void conn_memory_update(struct conn *conn);
void conn_memory_end(struct conn *conn);

static inline bool turn_is_over(const struct server *server)
{
    return server->turn_until_ns != 0 && server->now_ns >= server->turn_until_ns;
}

#endif
