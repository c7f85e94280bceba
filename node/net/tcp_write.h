/* Bytes for a connection that no server holds, such as a link to another node. */
#ifndef BELFRY_NET_TCP_WRITE_H
#define BELFRY_NET_TCP_WRITE_H

#include <uv.h>

#include "node/base/bytes.h"

/* Takes the bytes out of the buffer, unless the connection closes. A failure is seen by who reads from it. */
void tcp_write(uv_tcp_t *tcp, struct buf *out);

#endif
