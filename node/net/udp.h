/* A port for datagrams. It belongs to a worker, and only that uses it. */
#ifndef BELFRY_NET_UDP_H
#define BELFRY_NET_UDP_H

#include <netinet/in.h>

#include "node/base/err.h"
#include "node/loop/worker.h"

struct udp_port; /* opaque */

/* One datagram came; the bytes are good until this returns. The port may be closed here. */
typedef void udp_handler(void *owner, const struct sockaddr_storage *from, struct bytes bytes);

/* Both ends are included. Zeros: the system chooses. */
struct udp_range {
    unsigned min, max;
};

/* Opens a free port of the range at this IP address, so that answers come from where they were asked for. If
 * the machine does not have it, as behind NAT: at all addresses of its family. Errors: ERR_IO. */
enum err udp_open(struct worker *worker, const char *address, struct udp_range range, udp_handler *handler, void *owner,
                  struct udp_port **out) MUST_USE;
unsigned udp_number(const struct udp_port *port);
/* Sends at once or not at all. */
void udp_send(struct udp_port *port, const struct sockaddr_storage *to, struct bytes bytes);
/* The handler is not called any more. */
void udp_close(struct udp_port *port);

#endif
