#include "node/api/routing/facade_http.h"

#include "node/api/access/authenticate.h"
#include "node/http/cookie.h"
#include "node/http/cors.h"

/* ---- routes ---- */

static struct bytes without_slash(const struct facade *facade, struct bytes path)
{
    bool cut = facade->slash_free && path.len > 1 && path.ptr[path.len - 1] == '/';
    return bytes_of(path.ptr, path.len - cut);
}

struct facade_request facade_http_request(const struct facade *facade, const struct http_request *http)
{
    struct facade_request request = {
        .path = http->path, .query = http->query, .body = http->body, .secure = http->secure};
    for (unsigned i = 0; i < FACADE_HEADERS && facade->headers[i] != NULL; i++) {
        request.headers[i] = http_header(http, facade->headers[i]);
    }
    return request;
}

void facade_http_match(const struct router *router, const struct facade *facade, const struct http_request *http,
                       struct route_match *out)
{
    if (facade->route_of != NULL) {
        const struct facade_request request = facade_http_request(facade, http);
        router_match(router, facade, http->method == METHOD_GET ? METHOD_POST : http->method,
                     bytes_str(facade->route_of(&request)), out);
        out->unclear = http->query.len > 0; /* it may hold a whole message, which no log may show */
        return;
    }
    router_match(router, facade, http->method, without_slash(facade, http->path), out);
}

bool facade_http_redirects(const struct router *router, const struct facade *facade, const struct http_request *http,
                           struct buf *headers)
{
    struct route_match match = {0};
    struct buf path = {0};
    bool reads = http->method == METHOD_GET || http->method == METHOD_HEAD;
    /* A redirect to "//host" would lead to another host. */
    bool plain = http->path.len > 1 && http->path.ptr[0] == '/' && http->path.ptr[1] != '/';
    if (facade->slash_free || !reads || !plain || http->path.ptr[http->path.len - 1] == '/') {
        return false;
    }
    buf_add_bytes(&path, http->path);
    buf_add_char(&path, '/');
    router_match(router, facade, http->method, buf_bytes(&path), &match);
    if (match.allowed != 0) {
        buf_add_lit(headers, "Location: ");
        buf_add_bytes(headers, buf_bytes(&path));
        if (http->query.len > 0) {
            buf_add_char(headers, '?');
            buf_add_bytes(headers, http->query);
        }
        buf_add_lit(headers, "\r\n");
    }
    buf_free(&path);
    return match.allowed != 0;
}

/* ---- tokens ---- */

struct bytes facade_http_token(const struct facade *facade, const struct http_request *http)
{
    if (facade->header != NULL) {
        return http_header(http, facade->header);
    }
    if (facade->cookie == NULL) {
        return authenticate_bearer(http);
    }
    struct bytes token = http_cookie(http, facade->cookie);
    if (token.len == 0 && facade->cookie_again != NULL) {
        token = http_cookie(http, facade->cookie_again);
    }
    return token.len == 0 && facade->accepts_bearer ? authenticate_bearer(http) : token;
}

bool facade_http_is_cross_site(const struct facade *facade, const struct http_request *http, const char *origins)
{
    bool reads = http->method == METHOD_GET || http->method == METHOD_HEAD || http->method == METHOD_OPTIONS;
    return facade->cookie != NULL && !reads && cors_is_foreign(origins, http);
}

/* ---- bodies ---- */

static enum err decode_body(const struct facade *facade, const struct http_request *http, struct arena *arena,
                            struct form *out, const char **out_why)
{
    if (http->body.len > facade->body_max) {
        return ERR_TOO_LARGE;
    }
    if (http->body.len == 0) {
        return OK;
    }
    struct facade_body body = {http_header(http, "content-type"), http->body, arena, out_why};
    return facade->read_body != NULL ? facade->read_body(&body, out) : facade_read_leniently(&body, out);
}

enum err facade_http_decode(const struct facade *facade, const struct route_match *match,
                            const struct http_request *http, struct arena *arena, void **out_in, const char **out_why)
{
    struct facade_in *in = arena_zalloc(arena, sizeof *in);
    _Static_assert((int)FACADE_PARAMS >= (int)ROUTE_PARAMS, "every parameter has its place");
    in->route = facade_route_of(match->route->op);
    *out_in = in;
    if (facade->route_of != NULL) {
        return http->body.len > facade->body_max ? ERR_TOO_LARGE : OK;
    }
    for (unsigned i = 0; i < ROUTE_PARAMS && match->params[i].ptr != NULL; i++) {
        in->params[i] = form_percent_decode(match->params[i], false, arena);
    }
    for (unsigned i = 0; i < FACADE_COOKIES && facade->cookies[i] != NULL; i++) {
        in->cookies[i] = http_cookie(http, facade->cookies[i]);
    }
    form_decode_urlencoded(http->query, arena, &in->query);
    in->browser = http_header(http, "sec-fetch-site").len > 0 || http_header(http, "origin").len > 0;
    in->over = bytes_is(http_header(http, "last-event-id"), FACADE_STREAM_OVER);
    in->secure = bytes_start_with(http_header(http, "origin"), BYTES_LIT("https:"));
    in->refused = decode_body(facade, http, arena, &in->form, out_why);
    return facade->late ? OK : in->refused;
}
