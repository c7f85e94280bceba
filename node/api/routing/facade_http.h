/* Requests on a listener with a facade (actors/facades/facade.h): all that differs from requests of /v1, in the order
 * in which listener_facade.c needs it. */
#ifndef BELFRY_FACADE_HTTP_H
#define BELFRY_FACADE_HTTP_H

#include "actors/facades/facade.h"
#include "node/api/routing/router.h"

void facade_http_match(const struct router *router, const struct facade *facade, const struct http_request *http,
                       struct route_match *out);
/* Borrows from the HTTP request. The id and what a signature says stay empty. */
struct facade_request facade_http_request(const struct facade *facade, const struct http_request *http);
/* For GET /x if the facade has only /x/: adds the header Location and returns true. */
bool facade_http_redirects(const struct router *router, const struct facade *facade, const struct http_request *http,
                           struct buf *headers);
/* The token that the client sent; empty: none. */
struct bytes facade_http_token(const struct facade *facade, const struct http_request *http);
/* Whether a browser may have sent this request for a page of another site, and would use the visitor's cookie or keep
 * the answer's cookie. Always false for reads, and for pages of origins that are allowed by name (cors.h). */
bool facade_http_is_cross_site(const struct facade *facade, const struct http_request *http, const char *origins);
/* Fills *out_in for the route's operation. Errors: ERR_INVALID_JSON (*out_why says more), ERR_TOO_LARGE,
 * ERR_UNSUPPORTED_MEDIA_TYPE. */
enum err facade_http_decode(const struct facade *facade, const struct route_match *match,
                            const struct http_request *http, struct arena *arena, void **out_in,
                            const char **out_why) MUST_USE;

#endif
