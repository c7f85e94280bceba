#include "node/peers/own_address.h"

#include <ifaddrs.h>
#include <net/if.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "node/base/clock.h"

enum { LOOK_US = 5000 };

static socklen_t length_of(const struct sockaddr_storage *socket)
{
    return socket->ss_family == AF_INET ? sizeof(struct sockaddr_in) : sizeof(struct sockaddr_in6);
}

/* Whether the address belongs to this machine: only then a socket can be bound to it. */
static bool is_local(struct sockaddr_storage number)
{
    int fd = socket(number.ss_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    host_port_set_port(&number, 0);
    bool local = fd >= 0 && bind(fd, (struct sockaddr *)&number, length_of(&number)) == 0;
    if (fd >= 0) {
        (void)close(fd);
    }
    return local;
}

/* Finds the address from which packets to `number` would be sent. Sends none. */
static bool source_towards(const struct sockaddr_storage *number, struct sockaddr_storage *out)
{
    int fd = socket(number->ss_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    socklen_t len = sizeof *out;
    bool found = fd >= 0 && connect(fd, (const struct sockaddr *)number, length_of(number)) == 0 &&
                 getsockname(fd, (struct sockaddr *)out, &len) == 0;
    if (fd >= 0) {
        (void)close(fd);
    }
    return found;
}

static bool same_host(struct sockaddr_storage a, struct sockaddr_storage b)
{
    if (a.ss_family != b.ss_family) {
        return false;
    }
    return a.ss_family == AF_INET
               ? ((struct sockaddr_in *)&a)->sin_addr.s_addr == ((struct sockaddr_in *)&b)->sin_addr.s_addr
               : memcmp(&((struct sockaddr_in6 *)&a)->sin6_addr, &((struct sockaddr_in6 *)&b)->sin6_addr,
                        sizeof(struct in6_addr)) == 0;
}

/* Finds all addresses of the host. Waits for the name until until_ms. */
static void look_up(struct resolver *resolver, const struct host_port *address, int64_t until_ms, struct resolved *out)
{
    struct clock *clock = clock_system();
    *out = (struct resolved){0};
    if (host_port_is_number(address, &out->list[0])) {
        out->len = 1;
        return;
    }
    while (!resolver_find(resolver, address->host, clock_boot_ms(clock), out) && clock_boot_ms(clock) < until_ms) {
        (void)usleep(LOOK_US);
    }
}

enum err own_address_bind(const struct config *config, struct resolver *resolver, char out[LINK_ADDRESS_BYTES],
                          char *why, size_t why_cap)
{
    enum { WAIT_MS = 5000 };
    struct host_port address;
    struct sockaddr_storage number;
    struct resolved found;
    CHECK(host_port_parse(config->peer_listen, &address, why, why_cap)); /* config_parse has checked it */
    (void)snprintf(out, LINK_ADDRESS_BYTES, "%s", config->peer_listen);
    if (host_port_is_number(&address, &number)) {
        return OK;
    }
    look_up(resolver, &address, clock_boot_ms(clock_system()) + WAIT_MS, &found);
    for (unsigned i = 0; i < found.len; i++) {
        if (is_local(found.list[i])) {
            host_port_set_port(&found.list[i], address.port);
            host_port_format(&found.list[i], out, LINK_ADDRESS_BYTES);
            return OK;
        }
    }
    (void)snprintf(why, why_cap, "--peer-listen: '%.200s' is %s: use 0.0.0.0:%u, and put the name in --advertise",
                   address.host, found.len == 0 ? "not resolvable" : "not an address of this machine", address.port);
    return ERR_NOT_FOUND;
}

struct search {
    struct host_port listen;
    struct sockaddr_storage number; /* of `listen`; none: `listen` is a name */
    bool any;
    unsigned port;
    unsigned unknown; /* names in --join that nobody knows */
    bool has_source;
    struct sockaddr_storage source;
};

/* Whether an address of --join is this node. If it is not, it shows at least the way to the others. */
static bool is_own(struct search *search, const struct host_port *address, const struct resolved *found)
{
    for (unsigned i = 0; i < found->len; i++) {
        const struct sockaddr_storage *number = &found->list[i];
        if (number->ss_family != search->number.ss_family) {
            continue; /* a wildcard stands for one family only */
        }
        bool here = search->any ? is_local(*number) : same_host(*number, search->number);
        if (here && address->port == search->port) {
            return true;
        }
        if (!search->has_source && search->any) {
            search->has_source = source_towards(number, &search->source);
        }
    }
    return false;
}

static bool look_in_join(struct search *search, const char *join, struct resolver *resolver, int64_t until_ms,
                         char out[LINK_ADDRESS_BYTES])
{
    char *copy = mem_copy(join, strlen(join) + 1), *rest = NULL, why[8];
    struct host_port address;
    bool found = false;
    for (char *text = strtok_r(copy, ", ", &rest); text != NULL && !found; text = strtok_r(NULL, ", ", &rest)) {
        struct resolved numbers;
        if (host_port_parse(text, &address, why, sizeof why)) {
            look_up(resolver, &address, until_ms, &numbers);
            search->unknown += numbers.len == 0;
            found = is_own(search, &address, &numbers);
            (void)snprintf(out, LINK_ADDRESS_BYTES, "%s", text);
        }
    }
    free(copy);
    return found;
}

/* Looks up unknown names again, because a name server may learn a machine's name only after the machine has started. */
static bool find_in_join(struct search *search, const char *join, struct resolver *resolver, int64_t wait_ms,
                         char out[LINK_ADDRESS_BYTES])
{
    int64_t until_ms = clock_boot_ms(clock_system()) + wait_ms;
    for (;;) {
        search->unknown = 0;
        if (look_in_join(search, join, resolver, until_ms, out)) {
            return true;
        }
        if (search->unknown == 0 || clock_boot_ms(clock_system()) >= until_ms) {
            return false;
        }
        (void)usleep(LOOK_US);
    }
}

/* Finds an address of this machine. Takes loopback only for a node that joins no other. */
static bool find_interface(struct search *search, bool alone)
{
    struct ifaddrs *list = NULL;
    bool found = false;
    if (getifaddrs(&list) != 0) {
        return false;
    }
    for (int loopback = 0; loopback <= (int)alone && !found; loopback++) {
        for (const struct ifaddrs *at = list; at != NULL && !found; at = at->ifa_next) {
            found = at->ifa_addr != NULL && at->ifa_addr->sa_family == search->number.ss_family &&
                    (at->ifa_flags & IFF_UP) != 0 && ((at->ifa_flags & IFF_LOOPBACK) != 0) == (loopback == 1);
            if (found) {
                memcpy(&search->source, at->ifa_addr, length_of(&search->number));
            }
        }
    }
    freeifaddrs(list);
    return found;
}

/* No other node is known, so this finds the way to anywhere, with addresses that are reserved for documents (RFC 5737,
 * RFC 3849). */
static bool find_outward(struct search *search)
{
    struct host_port away = {.host = "192.0.2.1", .port = 9};
    struct sockaddr_storage number;
    if (search->number.ss_family == AF_INET6) {
        away = (struct host_port){.host = "2001:db8::1", .port = 9};
    }
    CHECK(host_port_is_number(&away, &number));
    search->has_source = search->has_source || source_towards(&number, &search->source);
    return search->has_source;
}

enum err own_address_find(const struct config *config, struct resolver *resolver, unsigned port, int64_t wait_ms,
                          char out[LINK_ADDRESS_BYTES], char *why, size_t why_cap)
{
    struct search search = {.port = port};
    CHECK(host_port_parse(config->peer_listen, &search.listen, why, why_cap));
    (void)snprintf(out, LINK_ADDRESS_BYTES, "%s", config->advertise);
    if (config->advertise[0] != 0) {
        return OK;
    }
    search.any = host_port_is_any(&search.listen);
    bool number = host_port_is_number(&search.listen, &search.number);
    if (number && find_in_join(&search, config->join, resolver, wait_ms, out)) {
        return OK;
    }
    if (!search.any) {
        const char *colon = strrchr(config->peer_listen, ':');
        (void)snprintf(out, LINK_ADDRESS_BYTES, "%.*s:%u", (int)(colon - config->peer_listen), config->peer_listen,
                       port);
        return OK;
    }
    if (!find_outward(&search) && !find_interface(&search, config->join[0] == 0)) {
        (void)snprintf(why, why_cap,
                       "cannot derive this node's address from --peer-listen %.200s, and there is no route to a peer "
                       "yet: set --advertise HOST:%u",
                       config->peer_listen, port);
        return ERR_NOT_FOUND;
    }
    host_port_set_port(&search.source, (uint16_t)port);
    host_port_format(&search.source, out, LINK_ADDRESS_BYTES);
    return OK;
}
