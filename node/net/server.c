/* Listening sockets, the connections that they accept, and how connections share a turn. */
#include "node/net/server.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include "node/base/limits.h"
#include "node/net/conn_inner.h"
#include "node/net/listen.h"
#include "node/net/server_local.h"

enum { LOCAL_BACKLOG = 64, SAY_FULL_MS = 60000 };
enum { TURN_DEFERRED = 4 }; /* so many deferred connections are read again in each turn */

static void name_peer(struct conn *conn)
{
    struct sockaddr_storage socket;
    int len = sizeof socket;
    (void)snprintf(conn->remote, sizeof conn->remote, "local");
    if (!conn->local && uv_tcp_getpeername(&conn->uv.tcp, (struct sockaddr *)&socket, &len) == 0) {
        struct net_address address = net_address_of(&socket);
        conn_set_address(conn, &address);
        conn->begins = conn->proxied;
    }
}

/* The kernel gives the lowest free number, so a high number says that many files are open. The log and the state need
 * files too, and the operator needs a connection. */
static bool no_file_to_spare(const struct conn *conn)
{
    int file = 0;
    return uv_fileno(&conn->uv.handle, &file) == 0 && file >= conn->server->max_file;
}

/* Once a minute is enough. */
static void say_full(struct server *server, bool files)
{
    int64_t now_ms = clock_boot_ms(server->worker->clock);
    if (server->said_full_ms != 0 && now_ms - server->said_full_ms < SAY_FULL_MS) {
        return;
    }
    server->said_full_ms = now_ms;
    if (files) {
        log_text(server->worker->log, LOG_WARN, "rejecting connections",
                 "this process has run out of file descriptors: raise ulimit -n (systemd: LimitNOFILE)");
    } else if (memory_is_short(MEMORY_CONNECTIONS)) {
        log_text(server->worker->log, LOG_WARN, "rejecting connections",
                 "connections have used up their share of the memory budget: raise the memory limit or --memory-mib");
    } else {
        log_text(server->worker->log, LOG_WARN, "rejecting connections", "a worker has reached --max-connections, %u",
                 server->max_connections);
    }
}

struct conn *server_add_conn(struct server *server, bool local)
{
    struct conn *conn = mem_zalloc(sizeof *conn);
    conn->server = server;
    conn->local = local;
    list_init(&conn->waiting);
    list_init(&conn->round);
    list_init(&conn->deferred);
    list_add_tail(&server->conns, &conn->link);
    atomic_fetch_add_explicit(&server->stats.open, 1, memory_order_relaxed);
    CHECK((conn->local ? uv_pipe_init(&server->worker->loop, &conn->uv.pipe, 0)
                       : uv_tcp_init(&server->worker->loop, &conn->uv.tcp)) == 0);
    conn->uv.handle.data = conn;
    return conn;
}

static bool admits_connection(struct listener *listener)
{
    const struct admission *admission = &listener->server->admission;
    int64_t now_ms = admission->worker->now_ms;
    bool admits = accept_queue_admits(&listener->queue, admission_is_busy(admission), now_ms);
    if (admits && admission_is_swamped(admission)) {
        flood_count_surplus_connection(&listener->queue.flood, now_ms);
    }
    return admits;
}

static void on_connection(uv_stream_t *stream, int status)
{
    struct listener *listener = stream->data;
    struct server *server = listener->server;
    if (status == UV_EMFILE) { /* libuv has closed the connection */
        atomic_fetch_add_explicit(&server->stats.refused, 1, memory_order_relaxed);
        say_full(server, true);
    }
    if (status != 0) {
        return;
    }
    server->worker->now_ms = clock_boot_ms(server->worker->clock);
    if (!listener->local && !admits_connection(listener)) {
        return;
    }
    struct conn *conn = server_add_conn(server, listener->local);
    uint64_t open = atomic_load_explicit(&server->stats.open, memory_order_relaxed);
    bool accepted = uv_accept(stream, &conn->uv.stream) == 0;
    bool no_file = !accepted || no_file_to_spare(conn);
    bool full = !conn->local && (open > server->max_connections || no_file || memory_is_short(MEMORY_CONNECTIONS));
    if (full && !server->draining) {
        say_full(server, no_file);
    }
    int fd = -1;
    (void)uv_fileno(&conn->uv.handle, &fd);
    if (!accepted || full || (server->draining && !conn->local) || accept_queue_is_abandoned(&listener->queue, fd)) {
        atomic_fetch_add_explicit(&server->stats.refused, 1, memory_order_relaxed);
        conn_close(conn);
        return;
    }
    atomic_fetch_add_explicit(&server->stats.accepted, 1, memory_order_relaxed);
    conn->listener = listener;
    name_peer(conn);
    const char *alpn = listener->service.alpn != NULL ? listener->service.alpn : listener->service.protocol->alpn;
    conn->tls = listener->service.tls ? tls_new(server->tls, alpn) : NULL;
    conn_open(conn, &listener->service);
    conn_begin(conn);
}

enum err server_add_listener(struct server *server, int fd, bool local, const struct service *service)
{
    struct listener *listener = mem_zalloc(sizeof *listener);
    listener->server = server;
    listener->local = local;
    listener->fd = fd;
    listener->service = *service;
    CHECK((local ? uv_pipe_init(&server->worker->loop, &listener->uv.pipe, 0)
                 : uv_tcp_init(&server->worker->loop, &listener->uv.tcp)) == 0);
    listener->uv.handle.data = listener;
    list_add_tail(&server->listeners, &listener->link);
    bool good = (local ? uv_pipe_open(&listener->uv.pipe, fd) : uv_tcp_open(&listener->uv.tcp, fd)) == 0 &&
                uv_listen(&listener->uv.stream, local ? LOCAL_BACKLOG : ACCEPT_BACKLOG, on_connection) == 0;
    return good ? OK : ERR_IO;
}

enum err server_listen(struct server *server, const char *address, const struct service *service, unsigned *out_port)
{
    int sockets[LISTEN_SOCKETS];
    unsigned len = 0;
    TRY(listen_sockets(address, LISTEN_SHARED, out_port, sockets, &len));
    enum err err = OK;
    for (unsigned i = 0; i < len; i++) {
        err = server_add_listener(server, sockets[i], false, service) == OK ? err : ERR_IO;
    }
    return err;
}

enum err server_listen_local(struct server *server, const char *path, const struct service *service)
{
    int fd;
    (void)unlink(path);
    TRY(local_listen(path, &fd));
    return server_add_listener(server, fd, true, service);
}

static void listener_free(uv_handle_t *handle)
{
    free(handle->data);
}

static void stop_listening(struct server *server)
{
    for (struct list *link = list_pop(&server->listeners); link != NULL; link = list_pop(&server->listeners)) {
        uv_close(&container_of(link, struct listener, link)->uv.handle, listener_free);
    }
}

/* ---- the server ---- */

/* Slow messages end a round early, so that the answers before them do not wait long. */
static void run_round(struct server *server)
{
    struct list handled;
    list_init(&handled);
    server->round_len = 0;
    while (!list_empty(&server->round)) {
        int64_t until_ns = clock_boot_ns(server->worker->clock) + TURN_NS;
        do {
            struct conn *conn = container_of(server->round.next, struct conn, round);
            conn_handle(conn);
            if (!conn->closing) {
                list_add_tail(&handled, &conn->round);
            }
        } while (!list_empty(&server->round) && server->now_ns < until_ns);
        while (!list_empty(&handled)) {
            conn_send(container_of(handled.next, struct conn, round));
        }
    }
}

void server_add_to_round(struct conn *conn)
{
    struct server *server = conn->server;
    if (!list_empty(&conn->round)) { /* the client sends more than one read takes */
        conn_process(conn);
        return;
    }
    list_add_tail(&server->round, &conn->round);
    if (++server->round_len == SERVER_ROUND) {
        run_round(server);
    }
}

bool conn_count_refusal(struct conn *conn, enum refused_work work)
{
    return conn->listener != NULL && !conn->local && !conn->server->draining && !list_empty(&conn->server->listeners) &&
           flood_count_refusal(&conn->listener->queue.flood, work, conn->server->worker->now_ms);
}

static void resume_deferred(struct server *server)
{
    for (unsigned i = 0; i < TURN_DEFERRED && !list_empty(&server->deferred); i++) {
        conn_read_deferred(container_of(list_pop(&server->deferred), struct conn, deferred));
    }
    list_each(link, &server->listeners)
    {
        struct listener *listener = container_of(link, struct listener, link);
        accept_queue_turn_end(&listener->queue, listener->fd, server->worker->now_ms);
        if (listener->queue.is_deferred) {
            on_connection(&listener->uv.stream, 0);
        }
    }
    if (!list_empty(&server->deferred)) {
        worker_wake(server->worker);
    }
}

/* At the end of a turn the connections that waited get as much time as a turn has, in the order in which they came. */
static void turn_end(struct worker *worker, struct turn_hook *hook)
{
    struct server *server = container_of(hook, struct server, hook);
    run_round(server);
    server->turn_until_ns = 0;
    server->turn_read = 0;
    server->handshakes = 0;
    while (!list_empty(&server->waiting) && !turn_is_over(server)) {
        conn_process(container_of(server->waiting.next, struct conn, waiting));
    }
    server->turn_until_ns = 0;
    if (!list_empty(&server->waiting)) {
        server->turn_until_ns = server->now_ns; /* no time is left for the next turn: one message each */
        worker_wake(worker);
    }
    admission_turn_end(&server->admission);
    resume_deferred(server);
}

bool server_needs_turns(const struct server *server)
{
    list_each(link, &server->listeners)
    {
        if (container_of(link, struct listener, link)->queue.is_deferred) {
            return true;
        }
    }
    return !list_empty(&server->round) || !list_empty(&server->waiting) || !list_empty(&server->deferred) ||
           admission_needs_turns(&server->admission);
}

static int files_for_connections(void)
{
    struct rlimit limit;
    CHECK(getrlimit(RLIMIT_NOFILE, &limit) == 0);
    rlim_t files = limit.rlim_cur < INT_MAX ? limit.rlim_cur : INT_MAX;
    return (int)(files - (files > 2 * LIMIT_FILES_KEPT ? LIMIT_FILES_KEPT : files / 2));
}

/* The highest numbers are the last to be taken. */
bool server_lacks_files(const struct server *server)
{
    enum { SAMPLE = 16 };
    int taken = 0;
    for (int file = server->max_file - SAMPLE; file < server->max_file; file++) {
        taken += fcntl(file, F_GETFD) >= 0;
    }
    return taken > SAMPLE / 2;
}

void server_init(struct server *server, struct worker *worker, unsigned max_connections)
{
    *server = (struct server){.worker = worker, .max_connections = max_connections};
    server->max_file = files_for_connections();
    list_init(&server->conns);
    list_init(&server->listeners);
    list_init(&server->waiting);
    list_init(&server->round);
    list_init(&server->deferred);
    admission_init(&server->admission, worker);
    server->hook.run = turn_end;
    worker_add_hook(worker, &server->hook);
}

static void each(struct server *server, void (*run)(struct conn *conn))
{
    struct list *next;
    for (struct list *link = server->conns.next; link != &server->conns; link = next) {
        next = link->next;
        run(container_of(link, struct conn, link));
    }
}

void server_use_tls(struct server *server, struct ssl_ctx_st *tls)
{
    tls_unload(server->tls);
    server->tls = tls_share(tls);
}

void server_drain(struct server *server)
{
    server->draining = true;
    stop_listening(server);
}

void server_drain_except_local(struct server *server)
{
    server->draining = true;
    for (struct list *link = server->listeners.next; link != &server->listeners;) {
        struct listener *listener = container_of(link, struct listener, link);
        link = link->next;
        if (!listener->local) {
            list_remove(&listener->link);
            uv_close(&listener->uv.handle, listener_free);
        }
    }
}

void server_stop_idle(struct server *server)
{
    each(server, conn_stop);
}

static void free_spare(struct spare_bufs *spare)
{
    while (spare->len > 0) {
        buf_free(&spare->list[--spare->len]);
    }
}

void server_close(struct server *server)
{
    stop_listening(server);
    free_spare(&server->spare_in);
    free_spare(&server->spare_out);
    buf_free(&server->deciphered);
    server_use_tls(server, NULL);
    each(server, conn_close);
    admission_close(&server->admission);
}
