/* Rate limits that a procedure applies itself (node/api/access/rate_limits.c). */
#ifndef BELFRY_ACTORS_SERVICES_RATE_LIMIT_H
#define BELFRY_ACTORS_SERVICES_RATE_LIMIT_H

#include "actors/procedure.h"
#include "node/base/buckets.h"

enum { SERVICE_LIMIT = SERVICE_ID('r', 'a', 't', 'e') };
struct limit_request {
    struct id who;
    const struct bucket_rate *rate;
    enum err err;
};

/* Counts one more thing that somebody without an account does. Each node counts for itself. Errors: ERR_RATE_LIMITED,
 * he has done too much. */
static inline enum err procedure_limit(struct procedure *p, struct id who, const struct bucket_rate *rate)
{
    struct limit_request request = {.who = who, .rate = rate};
    procedure_ask(p, SERVICE_LIMIT, &request);
    return request.err;
}

#endif
