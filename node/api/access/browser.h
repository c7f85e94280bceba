/* Sessions of /v1 that browsers keep in cookies (actors/auth/auth.md, "Cookies"). A browser sends its cookies along
 * with whatever any page asks for, so they count only for pages of this cluster: of --public-url, or without it of the
 * host that the request names; and for those that --cors-origins names. */
#ifndef BELFRY_BROWSER_H
#define BELFRY_BROWSER_H

#include "actors/kind.h"
#include "node/core/node.h"
#include "node/http/http.h"

/* The token of a request for /v1: that of the Authorization header, or else that of the cookie. Empty: the client sent
 * none. Errors: ERR_CROSS_SITE, a page of another site has sent the cookie. */
enum err browser_token(const struct node_worker *worker, const struct http_request *http, struct bytes *out) MUST_USE;
/* The same for a cookie alone, and for a request that names its origin even if it only reads, like the handshake of a
 * WebSocket. */
enum err browser_cookie(const struct node_worker *worker, const struct http_request *http, struct bytes *out) MUST_USE;
/* What a procedure may know of the page that sent the request. Returns false if it is no page of ours. */
bool browser_page(const struct node_worker *worker, const struct http_request *http, struct own_page *out);

#endif
