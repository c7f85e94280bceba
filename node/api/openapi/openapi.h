/* Writes the OpenAPI 3.1 document. It comes from the tables that route, decode and answer, and from the
 * texts in descriptions/.
 * Rules for many operations come from the functions that handle the requests, so the description always agrees with the
 * server. */
#ifndef BELFRY_OPENAPI_H
#define BELFRY_OPENAPI_H

#include "node/api/routing/router.h"

/* Appends the OpenAPI document. */
void openapi_write(const struct router *router, struct buf *out);

#endif
