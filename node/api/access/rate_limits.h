/* Counts requests, and refuses those of clients that send too many (node/core/rate_policies.h). A request with a valid
 * token counts for its account, from whichever address it comes; so people behind one address do not disturb each
 * other. Any other request counts for the client's address. Each node counts for itself. */
#ifndef BELFRY_RATE_LIMITS_H
#define BELFRY_RATE_LIMITS_H

#include "actors/kind.h"
#include "node/base/net_address.h"
#include "node/core/module.h"

/* `in` is the request's input, or NULL before it is decoded. A verification link hashes nothing unless it comes with a
 * password. So it counts as a write first, and a password then makes it count as a sign-in too. */
enum rate_class rate_class_of(const struct op *op, const void *in);

/* The client of a request. Without an account, the address counts. */
struct rate_caller {
    struct id account;
    const struct net_address *address;
    uint8_t bucket; /* a client may have several in one class */
};
/* Counts a request. Returns false if the client has sent too many; *out_wait_s says when it may send the next one. If
 * the class has a limit, adds the RateLimit header fields in both cases. */
bool rate_limits_take(struct node_worker *worker, const struct http_listener *listener, enum rate_class class,
                      const struct rate_caller *caller, int64_t now_ns, struct buf *headers, unsigned *out_wait_s);

extern struct module rate_limits_module;

#endif
