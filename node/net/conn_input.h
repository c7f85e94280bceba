/* Lets a message outlive its connection. */
#ifndef BELFRY_NET_CONN_INPUT_H
#define BELFRY_NET_CONN_INPUT_H

#include "node/base/bytes.h"

struct conn;

/* In protocol.closed: the buffer with the held message. The caller frees it. */
struct buf conn_take_input(struct conn *conn);

#endif
