/* The path of a request as it was asked for, for the log: without the values that let somebody in. */
#ifndef BELFRY_LOGGED_PATH_H
#define BELFRY_LOGGED_PATH_H

#include "node/api/routing/router.h"

/* Path and query. A value of the query whose name speaks of a token, a code, a key, a signature, a secret or a password
 * becomes "-", and so does a part of the path that the route calls {code}, {key} or {token}. The result may lie in
 * *room, which the caller frees. */
struct bytes logged_path(struct buf *room, const struct http_request *http, const struct route_match *match);

#endif
