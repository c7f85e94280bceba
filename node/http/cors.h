/* Cross-origin requests (the Fetch standard, "HTTP CORS protocol"): what pages of other origins may do. */
#ifndef BELFRY_CORS_H
#define BELFRY_CORS_H

#include "node/http/http.h"

/* Whether the list names this origin. "*" names none. */
bool cors_names(const char *origins, struct bytes origin);
/* Whether a browser sent this for a page of another site, whose origin the list does not name. */
bool cors_is_foreign(const char *origins, const struct http_request *http);
/* Whether a browser says that it sent this for a page of our own origin, or of one that the list names. `own` is empty
 * if the cluster has no public address: then any page of the host that gets the request is one of ours. Browsers always
 * name the origin, except when a page reads from its own host. */
bool cors_is_own(struct bytes own, const char *origins, const struct http_request *http);
/* Whether the origin has the host name of the request, at any port. Browsers send cookies to all ports of a host. */
bool cors_is_same_host(struct bytes origin, const struct http_request *http);
/* Whether a browser asks if a page may send a request. Do not refuse this question: the page would not see the answer
 * to its real request then. */
bool cors_asks(const struct http_request *http);
/* Appends the header lines for an answer. Every answer needs them, because a page cannot see an answer without them.
 * `origins` is "*", or the allowed origins, separated by spaces. */
void cors_add(const char *origins, const struct http_request *http, struct buf *headers);

#endif
