/* A port of this node for one browser. What the browser sends there goes to another one from that one's port, as it is.
 * It is sealed from end to end, and belfry has no key. */
#ifndef BELFRY_CALLS_RELAY_H
#define BELFRY_CALLS_RELAY_H

#include "node/net/udp.h"

enum { RELAY_USERNAME_CHARS = 8, RELAY_PASSWORD_CHARS = 24 };

/* What a port has taken in this second. */
struct relay_taken {
    int64_t second;
    size_t bytes;
    unsigned asks;
};

struct relay {
    struct relay *other; /* NULL: the browser is alone */
    bool ready;          /* the browser knows the other one's key. Nothing passes before both do */
    struct udp_port *port;
    char username[RELAY_USERNAME_CHARS + 1], password[RELAY_PASSWORD_CHARS + 1]; /* for ICE */
    /* For relay.c only. */
    struct worker *worker;
    struct sockaddr_storage client; /* good for a while after heard_ms */
    int64_t heard_ms;               /* 0: never */
    struct relay_taken taken;
};

/* address: where the browser reaches this node. The caller closes the port. Errors: ERR_IO. */
enum err relay_open(struct relay *relay, struct worker *worker, const char *address, struct udp_range range) MUST_USE;

#endif
