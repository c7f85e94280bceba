#include "node/net/listen.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netdb.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "node/base/host_port.h"
#include "node/base/limits.h"

static bool set(int fd, int level, int name, int value)
{
    return setsockopt(fd, level, name, &value, sizeof value) == 0;
}

/* The connections inherit these options. Without the two bounds the kernel would keep megabytes for a client that reads
 * nothing, or sends more than we take, until no connection gets any memory. */
static bool set_options(int fd, int family)
{
    return set(fd, SOL_SOCKET, SO_REUSEADDR, 1) && set(fd, IPPROTO_TCP, TCP_NODELAY, 1) &&
           set(fd, IPPROTO_TCP, TCP_NOTSENT_LOWAT, LIMIT_KERNEL_BYTES) &&
           set(fd, SOL_SOCKET, SO_RCVBUF, LIMIT_KERNEL_BYTES) &&
           (family != AF_INET6 || set(fd, IPPROTO_IPV6, IPV6_V6ONLY, 1));
}

static unsigned port_of(const struct sockaddr_storage *address)
{
    return address->ss_family == AF_INET ? ntohs(((const struct sockaddr_in *)address)->sin_port)
                                         : ntohs(((const struct sockaddr_in6 *)address)->sin6_port);
}

static enum err reason(void)
{
    switch (errno) {
    case EADDRINUSE: return ERR_CONFLICT;
    case EACCES:
    case EPERM: return ERR_FORBIDDEN;
    case EAFNOSUPPORT: /* IPv6 is switched off */
    case EADDRNOTAVAIL: return ERR_NOT_FOUND;
    default: return ERR_IO;
    }
}

const char *listen_why(enum err err)
{
    return err == ERR_CONFLICT    ? "the address is already in use"
           : err == ERR_FORBIDDEN ? "not permitted; ports below 1024 need root or CAP_NET_BIND_SERVICE"
           : err == ERR_NOT_FOUND ? "this machine has no such address"
                                  : "the system refuses it";
}

/* The first socket listens before it shares its port. So we notice if another process listens there, even another
 * node. */
static bool open_port(int fd, const struct addrinfo *info, const struct sockaddr_storage *address, enum listen_as as,
                      bool further)
{
    return set_options(fd, info->ai_family) && (!further || set(fd, SOL_SOCKET, SO_REUSEPORT, 1)) &&
           bind(fd, (const struct sockaddr *)address, info->ai_addrlen) == 0 &&
           (as == LISTEN_TRIAL || listen(fd, SOMAXCONN) == 0) &&
           (as != LISTEN_SHARED || further || set(fd, SOL_SOCKET, SO_REUSEPORT, 1));
}

static enum err bind_to(const struct addrinfo *info, enum listen_as as, bool further, unsigned *port, int *out)
{
    struct sockaddr_storage address = {0};
    memcpy(&address, info->ai_addr, info->ai_addrlen);
    if (*port != 0 && info->ai_family == AF_INET) {
        ((struct sockaddr_in *)&address)->sin_port = htons((uint16_t)*port);
    } else if (*port != 0) {
        ((struct sockaddr_in6 *)&address)->sin6_port = htons((uint16_t)*port);
    }
    int fd = socket(info->ai_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    socklen_t len = sizeof address;
    if (fd < 0) {
        return reason();
    }
    if (!open_port(fd, info, &address, as, further) || getsockname(fd, (struct sockaddr *)&address, &len) != 0) {
        enum err err = reason();
        (void)close(fd);
        return err;
    }
    *port = port_of(&address);
    *out = fd;
    return OK;
}

static enum err bind_text(const char *host, unsigned given, enum listen_as as, bool further, unsigned *port, int *out)
{
    struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = AI_PASSIVE | AI_NUMERICHOST | AI_NUMERICSERV};
    struct addrinfo *info = NULL;
    char port_text[8];
    (void)snprintf(port_text, sizeof port_text, "%u", given);
    if (getaddrinfo(host, port_text, &hints, &info) != 0) {
        return ERR_NOT_FOUND;
    }
    enum err err = bind_to(info, as, further, port, out);
    freeaddrinfo(info);
    return err;
}

enum err listen_sockets(const char *text, enum listen_as as, unsigned *port, int out[LISTEN_SOCKETS], unsigned *out_len)
{
    struct host_port address;
    bool further = as == LISTEN_SHARED && *port != 0;
    char why[256];
    if (!host_port_parse(text, &address, why, sizeof why)) {
        return ERR_BAD_REQUEST;
    }
    bool both = strcmp(address.host, "localhost") == 0;
    TRY(bind_text(both ? "127.0.0.1" : address.host, address.port, as, further, port, &out[0]));
    *out_len = 1;
    enum err err = both ? bind_text("::1", address.port, as, further, port, &out[1]) : ERR_NOT_FOUND;
    if (err == OK) {
        *out_len = 2;
    } else if (err != ERR_NOT_FOUND) { /* a machine without IPv6 has one family */
        (void)close(out[0]);
        return err;
    }
    return OK;
}
