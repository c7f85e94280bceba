/* The URL of a push subscription. */
#ifndef BELFRY_ACTORS_PUSH_ENDPOINT_H
#define BELFRY_ACTORS_PUSH_ENDPOINT_H

#include "node/base/arena.h"

/* Returns its origin (RFC 6454) in arena memory, or nothing if it cannot be an endpoint. RFC 8030 demands https; http
 * passes only for a service on this machine, which --webhook-allow must name too. */
struct bytes push_endpoint_origin(struct bytes endpoint, struct arena *arena);

#endif
