/* The listening sockets of a worker, and the connections that they accept. In each turn of the loop a connection gets a
 * bounded share of the time, so a client that sends many messages, or much at once, does not make the others wait.
 *
 * Connections are served in rounds: up to SERVER_ROUND are read, then their messages are handled, then their answers
 * are sent. So the kernel's code and ours take turns in the processor's caches less often, and a client with many
 * connections is woken less often. A round never waits for input: it ends with the turn. */
#ifndef BELFRY_NET_SERVER_H
#define BELFRY_NET_SERVER_H

#include "node/admission/admission.h"
#include "node/base/err.h"
#include "node/base/net_address.h"
#include "node/loop/worker.h"
#include "node/net/conn.h"

struct server_stats {
    atomic_uint_fast64_t accepted, open, refused, bytes_in, bytes_out;
    atomic_int_fast64_t certificate_ends_s; /* of the first worker: seconds since 1970; 0: there is no certificate */
};

enum { SERVER_ROUND = 32 };

struct spare_bufs {
    struct buf list[SERVER_ROUND];
    unsigned len;
};

struct server {
    struct worker *worker;
    unsigned max_connections;
    int max_file;
    struct networks proxies; /* trusted to name their clients; may change while the node runs */
    struct admission admission;
    struct list conns;
    struct list listeners;
    struct list waiting;  /* connections whose turn ended before all their messages were handled */
    struct list deferred; /* connections that are not read until a turn has room for them */
    struct list round;    /* connections whose input is read and not handled yet */
    unsigned round_len;   /* how many were added to it */
    struct turn_hook hook;
    int64_t now_ns, turn_until_ns;
    size_t turn_read; /* bytes read in this turn from all connections */
    struct server_stats stats;
    struct spare_bufs spare_in, spare_out; /* buffers for connections that become busy; idle ones have none */
    struct ssl_ctx_st *tls;                /* for connections that begin with TLS; NULL: none do */
    struct buf deciphered;                 /* what TLS made of the bytes at hand */
    unsigned handshakes;                   /* steps of TLS handshakes in this turn */
    bool draining;
    int64_t said_full_ms; /* when the log last said that connections are refused; 0: never */
};

/* Call this before the worker's other hooks are added: then the server handles its messages first, and those hooks send
 * what the messages leave for the turn's end. */
void server_init(struct server *server, struct worker *worker, unsigned max_connections);
/* Whether (nearly) all file descriptors that clients may have are taken. Any thread. */
bool server_lacks_files(const struct server *server);
/* Listens at an address that all workers of this process share. For *out_port and the errors see LISTEN_SHARED in
 * node/net/listen.h. */
enum err server_listen(struct server *server, const char *address, const struct service *service,
                       unsigned *out_port) MUST_USE;
/* New connections use this certificate and key from now on (node/net/tls.h). The server becomes one more owner. */
void server_use_tls(struct server *server, struct ssl_ctx_st *tls);
/* Listens at a Unix socket. Its connections belong to the operator (conn_is_local). */
enum err server_listen_local(struct server *server, const char *path, const struct service *service) MUST_USE;
/* Accepts no more connections. The others end with the next message that they finish. */
void server_drain(struct server *server);
/* After that: ends those that hold no message (protocol.stop). Clients that were about to send have got answers. */
void server_stop_idle(struct server *server);
/* Closes all remaining connections. */
void server_close(struct server *server);
/* Whether connections or requests wait for something that wakes no loop, such as time or memory. */
bool server_needs_turns(const struct server *server);

#endif
