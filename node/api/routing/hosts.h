/* Several host names may share a port (node/core/config_listen.h). Each request goes to the listener of the host that
 * it names, also if earlier ones of the same connection named another. */
#ifndef BELFRY_HOSTS_H
#define BELFRY_HOSTS_H

#include "node/core/node.h"

/* Finds the listener for a request. NULL: no listener has this name and none has all others, or the client was shown
 * another name's certificate (RFC 9110 section 7.4). */
const struct http_listener *hosts_find(const struct http_conn *conn, const struct http_request *http);

#endif
