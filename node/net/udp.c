#include "node/net/udp.h"

#include <stdlib.h>

enum { DATAGRAM_BYTES = 2048 /* longer ones are cut, and belong to nobody here */ };

struct udp_port {
    uv_udp_t handle;
    struct worker *worker;
    udp_handler *handler; /* NULL: the port is being closed */
    void *owner;
    unsigned number;
    char room[DATAGRAM_BYTES];
};

static void allocate(uv_handle_t *handle, size_t wanted, uv_buf_t *out)
{
    struct udp_port *port = handle->data;
    (void)wanted;
    *out = uv_buf_init(port->room, sizeof port->room);
}

static void receive(uv_udp_t *handle, ssize_t len, const uv_buf_t *buf, const struct sockaddr *from, unsigned flags)
{
    struct udp_port *port = handle->data;
    struct sockaddr_storage address = {0};
    if (from == NULL || len <= 0 || (flags & UV_UDP_PARTIAL) != 0 || port->handler == NULL) {
        return;
    }
    memcpy(&address, from, from->sa_family == AF_INET6 ? sizeof(struct sockaddr_in6) : sizeof(struct sockaddr_in));
    port->worker->now_ms = clock_boot_ms(port->worker->clock);
    port->handler(port->owner, &address, bytes_of(buf->base, (size_t)len));
}

static void closed(uv_handle_t *handle)
{
    free(handle->data);
}

static unsigned number_of(uv_udp_t *handle)
{
    struct sockaddr_storage address = {0};
    int len = sizeof address;
    if (uv_udp_getsockname(handle, (struct sockaddr *)&address, &len) != 0) {
        return 0;
    }
    return ntohs(address.ss_family == AF_INET6 ? ((const struct sockaddr_in6 *)(const void *)&address)->sin6_port
                                               : ((const struct sockaddr_in *)(const void *)&address)->sin_port);
}

/* Begins at a random port, so that one which was just closed is rarely the next. Returns libuv's error. */
static int bind_in(struct worker *worker, uv_udp_t *handle, struct sockaddr_storage *address, struct udp_range range)
{
    in_port_t *port = address->ss_family == AF_INET6 ? &((struct sockaddr_in6 *)(void *)address)->sin6_port
                                                     : &((struct sockaddr_in *)(void *)address)->sin_port;
    unsigned count = range.max - range.min + 1, first = (unsigned)(random_u64(&worker->random) % count);
    int result = UV_EADDRINUSE;
    for (unsigned i = 0; i < count && result == UV_EADDRINUSE; i++) {
        *port = htons((uint16_t)(range.min + (first + i) % count));
        result = uv_udp_bind(handle, (const struct sockaddr *)address, 0);
    }
    return result;
}

enum err udp_open(struct worker *worker, const char *address, struct udp_range range, udp_handler *handler, void *owner,
                  struct udp_port **out)
{
    struct sockaddr_storage named = {0}, any = {0}; /* all zeros: any address, any port */
    any.ss_family = strchr(address, ':') == NULL ? AF_INET : AF_INET6;
    TRY((any.ss_family == AF_INET ? uv_ip4_addr(address, 0, (struct sockaddr_in *)(void *)&named)
                                  : uv_ip6_addr(address, 0, (struct sockaddr_in6 *)(void *)&named)) == 0
            ? OK
            : ERR_IO);
    struct udp_port *port = mem_zalloc(sizeof *port);
    port->handler = handler;
    port->owner = owner;
    port->worker = worker;
    port->handle.data = port;
    CHECK(uv_udp_init(&worker->loop, &port->handle) == 0);
    int result = bind_in(worker, &port->handle, &named, range);
    if (result != 0 && result != UV_EADDRINUSE) {
        result = bind_in(worker, &port->handle, &any, range);
    }
    if (result != 0 || uv_udp_recv_start(&port->handle, allocate, receive) != 0) {
        udp_close(port);
        return ERR_IO;
    }
    port->number = number_of(&port->handle);
    *out = port;
    return OK;
}

unsigned udp_number(const struct udp_port *port)
{
    return port->number;
}

void udp_send(struct udp_port *port, const struct sockaddr_storage *to, struct bytes bytes)
{
    uv_buf_t buf = uv_buf_init((char *)(uintptr_t)bytes.ptr, (unsigned)bytes.len);
    (void)uv_udp_try_send(&port->handle, &buf, 1, (const struct sockaddr *)to);
}

void udp_close(struct udp_port *port)
{
    port->handler = NULL;
    uv_close((uv_handle_t *)&port->handle, closed);
}
