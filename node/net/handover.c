/* The handover of sockets between servers. A libuv handle cannot change its loop, so each socket is duplicated. */
#include "node/net/handover.h"

#include <fcntl.h>

#include "node/net/conn_inner.h"

/* Returns -1 on failure. */
static int duplicate(const uv_handle_t *handle)
{
    int fd = -1;
    return uv_fileno(handle, &fd) == 0 ? fcntl(fd, F_DUPFD_CLOEXEC, 0) : -1;
}

static void move_input(struct conn *old, struct conn *conn)
{
    if (old->in.len > old->at) {
        buf_add(&conn->in, old->in.ptr + old->at, old->in.len - old->at);
    }
    if (old->more.len > 0) {
        buf_add_bytes(&conn->in, buf_bytes(&old->more));
    }
}

static void begin(struct conn *conn)
{
    conn->parked = false;
    if (conn->in.len > 0) {
        list_add_tail(&conn->server->waiting, &conn->waiting);
    }
    conn_begin(conn);
}

/* Closes the old connection. */
static void move_protocol(struct conn *old, struct conn *conn, const struct service *service)
{
    if (old->protocol->move == NULL) {
        conn_close(old);
        conn_open(conn, service);
        return;
    }
    conn->protocol = old->protocol;
    conn->self = old->self;
    conn->protocol->move(conn->self, conn, service);
    old->protocol = NULL;
    conn_close(old);
}

static enum err move_conn(struct conn *old, struct server *to, const struct service *service)
{
    int fd = duplicate(&old->uv.handle);
    if (fd < 0) {
        return ERR_IO;
    }
    struct conn *conn = server_add_conn(to, old->local);
    CHECK((conn->local ? uv_pipe_open(&conn->uv.pipe, fd) : uv_tcp_open(&conn->uv.tcp, fd)) == 0);
    atomic_fetch_add_explicit(&to->stats.accepted, 1, memory_order_relaxed);
    conn->address = old->address;
    memcpy(conn->remote, old->remote, sizeof conn->remote);
    conn->proxied = old->proxied;
    conn->begins = old->begins;
    conn->peer_done = old->peer_done;
    conn->tls = old->tls;
    old->tls = NULL; /* so closing the old handle sends no close_notify */
    conn->parked = old->state == CONN_HELD;
    move_input(old, conn);
    move_protocol(old, conn, service);
    if (!conn->parked) {
        begin(conn);
    }
    return OK;
}

enum err server_hand_over(struct server *from, struct server *to, const struct service *service)
{
    to->worker->now_ms = clock_boot_ms(to->worker->clock);
    list_each(link, &from->listeners)
    {
        const struct listener *listener = container_of(link, struct listener, link);
        int fd = duplicate(&listener->uv.handle);
        if (fd < 0) {
            return ERR_IO;
        }
        TRY(server_add_listener(to, fd, listener->local, service));
    }
    list_each(link, &from->conns) /* a closed connection leaves the list only later in the turn */
    {
        struct conn *conn = container_of(link, struct conn, link);
        if (!conn->closing && !conn->writing && conn->state <= CONN_HELD) {
            TRY(move_conn(conn, to, service));
        }
    }
    return OK;
}

void server_resume_parked(struct server *server)
{
    list_each(link, &server->conns)
    {
        struct conn *conn = container_of(link, struct conn, link);
        if (conn->parked && !conn->closing) {
            begin(conn);
        } else if (!conn->closing && conn->protocol->resume != NULL) {
            conn->protocol->resume(conn->self);
        }
    }
}
