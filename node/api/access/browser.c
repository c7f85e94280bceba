#include "node/api/access/browser.h"

#include "actors/auth/auth.h"
#include "node/api/access/authenticate.h"
#include "node/core/public_url.h"
#include "node/http/cookie.h"
#include "node/http/cors.h"

static bool is_ours(const struct node_worker *worker, const struct http_request *http)
{
    return cors_is_own(public_url_origin(worker->node->config.public_url), worker->cors_origins, http);
}

enum err browser_cookie(const struct node_worker *worker, const struct http_request *http, struct bytes *out)
{
    *out = http_cookie(http, COOKIE_ACCESS);
    return out->len == 0 || is_ours(worker, http) ? OK : ERR_CROSS_SITE;
}

/* A page that reads from its own host sends no Origin. Pictures and scripts that other pages embed come without one,
 * too; of them new browsers say from where they are asked. No page sees what is in them. */
static bool is_own_read(const struct http_request *http)
{
    struct bytes site = http_header(http, "sec-fetch-site");
    return (http->method == METHOD_GET || http->method == METHOD_HEAD) && http_header(http, "origin").len == 0 &&
           (site.len == 0 || bytes_is(site, "same-origin") || bytes_is(site, "none"));
}

enum err browser_token(const struct node_worker *worker, const struct http_request *http, struct bytes *out)
{
    *out = authenticate_bearer(http);
    if (out->len > 0) {
        return OK;
    }
    if (is_own_read(http)) {
        *out = http_cookie(http, COOKIE_ACCESS);
        return OK;
    }
    return browser_cookie(worker, http, out);
}

bool browser_page(const struct node_worker *worker, const struct http_request *http, struct own_page *out)
{
    if (!is_ours(worker, http)) {
        return false;
    }
    *out = (struct own_page){.secure = bytes_start_with(http_header(http, "origin"), BYTES_LIT("https:")),
                             .refresh_token = http_cookie(http, COOKIE_REFRESH)};
    return true;
}
