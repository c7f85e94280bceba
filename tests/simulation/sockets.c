/* The socket calls, on the simulated network. Machine N has the address 10.77.0.N, and the driver 10.77.0.254. */
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/un.h>

#include "tests/simulation/io.h"

enum { SUBNET = 10 << 24 | 77 << 16, DRIVER_HOST = 254, EPHEMERAL_PORTS = 32768 };

static uint64_t ephemeral_port(void)
{
    return EPHEMERAL_PORTS + world->ports_used++ % EPHEMERAL_PORTS;
}

static bool is_loopback(const struct sockaddr *address)
{
    return ntohl(((const struct sockaddr_in *)address)->sin_addr.s_addr) >> IN_CLASSA_NSHIFT == IN_LOOPBACKNET;
}

/* Returns -1 for an address outside the simulation. */
static int machine_at(const struct sockaddr_in *address)
{
    uint32_t host = ntohl(address->sin_addr.s_addr) - SUBNET;
    if (host == DRIVER_HOST) {
        return DRIVER_MACHINE;
    }
    return host < MACHINES_MAX ? (int)host : -1;
}

static int write_address(int family, int machine, uint64_t port, struct sockaddr *out, socklen_t *len)
{
    struct sockaddr_in address = {.sin_family = (sa_family_t)family,
                                  .sin_port = htons((uint16_t)port),
                                  .sin_addr.s_addr =
                                      htonl((uint32_t)(SUBNET + (machine == DRIVER_MACHINE ? DRIVER_HOST : machine)))};
    if (machine == LOOPBACK_MACHINE) {
        address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    }
    socklen_t size = family == AF_UNIX ? sizeof(sa_family_t) : sizeof address;
    memcpy(out, &address, MIN(*len, size));
    *len = size;
    return 0;
}

static int find_inode(const struct sockaddr *address, uint64_t *out)
{
    struct stat file;
    if (stat(((const struct sockaddr_un *)address)->sun_path, &file) != 0) {
        return -1;
    }
    *out = file.st_ino;
    return 0;
}

static int open_socket(struct socket *simulated, int flags)
{
    int fd = REAL(socket)(AF_UNIX, SOCK_STREAM | flags, 0);
    if (fd < 0) {
        die("the system refuses another socket: raise the limit of open files");
    }
    return descriptor_open(fd, DESCRIPTOR_SOCKET, simulated);
}

EXPORT int socket(int family, int type, int protocol)
{
    if (this_thread == 0) {
        return REAL(socket)(family, type, protocol);
    }
    int flags = type & (SOCK_NONBLOCK | SOCK_CLOEXEC);
    if ((family != AF_INET && family != AF_UNIX) || type != (SOCK_STREAM | flags)) {
        return fail_with(EAFNOSUPPORT);
    }
    return open_socket(socket_new(family, this_process), flags);
}

/* The C library's resolver uses real sockets. With SIMULATION_NO_DNS set, only numeric addresses resolve. */
EXPORT int getaddrinfo(const char *host, const char *service, const struct addrinfo *hints, struct addrinfo **out)
{
    if (getenv("SIMULATION_NO_DNS") == NULL) {
        return REAL(getaddrinfo)(host, service, hints, out);
    }
    struct addrinfo numeric = hints != NULL ? *hints : (struct addrinfo){0};
    numeric.ai_flags |= AI_NUMERICHOST;
    return REAL(getaddrinfo)(host, service, &numeric, out);
}

EXPORT int bind(int fd, const struct sockaddr *address, socklen_t len)
{
    struct socket *self = descriptor_of(fd)->socket;
    if (self == NULL) {
        return REAL(bind)(fd, address, len);
    }
    if (self->family == AF_UNIX) {
        return REAL(bind)(fd, address, len) == 0 ? find_inode(address, &self->port) : -1;
    }
    if (is_loopback(address)) {
        self->machine = LOOPBACK_MACHINE;
    }
    uint16_t port = ntohs(((const struct sockaddr_in *)address)->sin_port);
    self->port = port != 0 ? port : ephemeral_port();
    return 0;
}

EXPORT int listen(int fd, int backlog)
{
    struct socket *self = descriptor_of(fd)->socket;
    if (self == NULL) {
        return REAL(listen)(fd, backlog);
    }
    self->state = SOCKET_LISTENING;
    return 0;
}

EXPORT int connect(int fd, const struct sockaddr *address, socklen_t len)
{
    struct socket *self = descriptor_of(fd)->socket;
    if (self == NULL) {
        return REAL(connect)(fd, address, len);
    }
    if (self->family == AF_UNIX) {
        self->remote_machine = this_machine;
        if (find_inode(address, &self->remote_port) != 0) {
            return -1;
        }
    } else {
        self->port = ephemeral_port();
        self->remote_port = ntohs(((const struct sockaddr_in *)address)->sin_port);
        self->remote_machine = machine_at((const struct sockaddr_in *)address);
        if (is_loopback(address)) {
            self->machine = self->remote_machine = LOOPBACK_MACHINE;
        } else if (self->remote_machine < 0) {
            return fail_with(ENETUNREACH);
        }
    }
    socket_connect(self);
    if (!await_socket(fd, POLLOUT, 0)) {
        return fail_with(EINPROGRESS);
    }
    return socket_error(self) == 0 ? 0 : fail_with(self->error);
}

EXPORT int accept4(int fd, struct sockaddr *address, socklen_t *len, int flags)
{
    struct socket *self = descriptor_of(fd)->socket;
    if (self == NULL) {
        return REAL(accept4)(fd, address, len, flags);
    }
    if (!await_socket(fd, POLLIN, 0)) {
        return fail_with(EAGAIN);
    }
    int accepted = open_socket(socket_accept(self), flags);
    if (address != NULL) {
        (void)getpeername(accepted, address, len);
    }
    return accepted;
}

EXPORT int shutdown(int fd, int how)
{
    struct socket *self = descriptor_of(fd)->socket;
    if (self == NULL) {
        return REAL(shutdown)(fd, how);
    }
    if (how != SHUT_RD) {
        socket_shut_down(self);
    }
    return 0;
}

EXPORT int getsockname(int fd, struct sockaddr *out, socklen_t *len)
{
    const struct socket *self = descriptor_of(fd)->socket;
    return self == NULL ? REAL(getsockname)(fd, out, len)
                        : write_address(self->family, self->machine, self->port, out, len);
}

EXPORT int getpeername(int fd, struct sockaddr *out, socklen_t *len)
{
    const struct socket *self = descriptor_of(fd)->socket;
    return self == NULL ? REAL(getpeername)(fd, out, len)
                        : write_address(self->family, self->remote_machine, self->remote_port, out, len);
}

EXPORT int setsockopt(int fd, int level, int name, const void *value, socklen_t len)
{
    struct socket *self = descriptor_of(fd)->socket;
    if (self == NULL) {
        return REAL(setsockopt)(fd, level, name, value, len);
    }
    if (level == IPPROTO_TCP && name == TCP_USER_TIMEOUT) {
        self->user_timeout_ns = *(const unsigned *)value * MILLISECOND;
    }
    return 0;
}

/* Has the fields that node/net/accept_queue.c reads. */
static struct tcp_info describe(const struct socket *self)
{
    struct tcp_info info = {.tcpi_state = self->peer == 0 ? TCP_CLOSE_WAIT : TCP_ESTABLISHED};
    for (int i = self->next_pending; i != 0; i = world->sockets[i].next_pending) {
        info.tcpi_unacked++;
    }
    return info;
}

EXPORT int getsockopt(int fd, int level, int name, void *out, socklen_t *len)
{
    const struct socket *self = descriptor_of(fd)->socket;
    if (self != NULL && level == SOL_SOCKET && name == SO_ERROR) {
        *(int *)out = socket_error(self);
        return 0;
    }
    if (self != NULL && level == IPPROTO_TCP && name == TCP_INFO) {
        struct tcp_info info = describe(self);
        memcpy(out, &info, MIN(*len, sizeof info));
        return 0;
    }
    return REAL(getsockopt)(fd, level, name, out, len);
}
