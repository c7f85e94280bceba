#include "node/http/cors.h"

#include "node/http/grammar.h"

/* Raw requests have headers whose names the client chooses. At most this many are allowed at once, with names up to
 * this length. */
enum { OURS = LIMIT_MAP_ENTRIES + 14, OURS_BYTES = sizeof "belfry-header-" - 1 + LIMIT_MAP_KEY_BYTES };

bool cors_names(const char *origins, struct bytes origin)
{
    while (*origins != 0) {
        size_t len = strcspn(origins, " ");
        if (bytes_eq(bytes_of(origins, len), origin)) {
            return true;
        }
        origins += len + strspn(origins + len, " ");
    }
    return false;
}

/* Whether the origin is scheme "://" host, so that the page came from the host that gets this request. */
static bool is_own_origin(struct bytes origin, struct bytes host)
{
    static const char *const schemes[] = {"http://", "https://"};
    for (size_t i = 0; i < ARRAY_LEN(schemes); i++) {
        struct bytes scheme = bytes_str(schemes[i]);
        if (bytes_start_with(origin, scheme)) {
            return host.len > 0 && bytes_eq(bytes_of(origin.ptr + scheme.len, origin.len - scheme.len), host);
        }
    }
    return false;
}

bool cors_is_same_host(struct bytes origin, const struct http_request *http)
{
    struct bytes host = http_header(http, "host");
    host = bytes_cut(&host, ':');
    bool has_name = host.len > 0 && host.ptr[0] != '['; /* a content security policy cannot list IPv6 addresses */
    struct bytes scheme = bytes_cut(&origin, '/');
    (void)bytes_cut(&origin, '/');
    return has_name && (bytes_is(scheme, "http:") || bytes_is(scheme, "https:")) &&
           bytes_eq(bytes_cut(&origin, ':'), host);
}

bool cors_is_foreign(const char *origins, const struct http_request *http)
{
    struct bytes site = http_header(http, "sec-fetch-site"), origin = http_header(http, "origin");
    if (origin.len > 0 && cors_names(origins, origin)) {
        return false;
    }
    /* Browsers send the site only over HTTPS and to localhost. Other clients do not send it. */
    return site.len > 0 ? bytes_is(site, "cross-site")
                        : origin.len > 0 && !is_own_origin(origin, http_header(http, "host"));
}

bool cors_is_own(struct bytes own, const char *origins, const struct http_request *http)
{
    struct bytes origin = http_header(http, "origin");
    return origin.len > 0 && (cors_names(origins, origin) ||
                              (own.len > 0 ? bytes_eq(origin, own) : is_own_origin(origin, http_header(http, "host"))));
}

bool cors_asks(const struct http_request *http)
{
    return http->method == METHOD_OPTIONS && http_header(http, "origin").len > 0 &&
           http_header(http, "access-control-request-method").len > 0;
}

static bool is_ours(struct bytes name)
{
    static const char prefix[] = "belfry-";
    size_t len = sizeof prefix - 1;
    return name.len > len && name.len <= OURS_BYTES && bytes_is_nocase(bytes_of(name.ptr, len), prefix) &&
           http_is_token(name);
}

/* Allows the headers of raw requests among those that the browser asks for; part of their names is the client's own. */
static void add_ours(const struct http_request *http, struct buf *headers)
{
    struct bytes left = http_header(http, "access-control-request-headers");
    for (unsigned found = 0; left.len > 0 && found < OURS;) {
        const uint8_t *comma = memchr(left.ptr, ',', left.len);
        size_t len = comma == NULL ? left.len : (size_t)(comma - left.ptr), skip = len + (comma != NULL);
        struct bytes name = bytes_trim(bytes_of(left.ptr, len));
        if (is_ours(name)) {
            buf_add_lit(headers, ", ");
            buf_add_bytes(headers, name);
            found++;
        }
        left = bytes_of(left.ptr + skip, left.len - skip);
    }
}

void cors_add(const char *origins, const struct http_request *http, struct buf *headers)
{
    if (origins[0] == 0) {
        return;
    }
    /* A single origin goes into every answer, also if a request was refused before its origin was read. Browsers
     * compare it themselves. */
    struct bytes origin = bytes_str(origins);
    if (strchr(origins, ' ') != NULL) {
        buf_add_lit(headers, "Vary: Origin\r\n");
        origin = http_header(http, "origin");
        if (origin.len == 0 || !cors_names(origins, origin)) {
            return;
        }
    }
    buf_add_lit(headers, "Access-Control-Allow-Origin: ");
    buf_add_bytes(headers, origin);
    buf_add_lit(headers,
                "\r\nAccess-Control-Expose-Headers: Accept, Accept-Encoding, Accept-Patch, Accept-Ranges, Allow, "
                "Content-Disposition, Content-Range, Date, ETag, Link, Location, RateLimit, RateLimit-Policy, "
                "Retry-After, WWW-Authenticate, Idempotency-Replayed, "
                "X-Belfry-Consistency, X-Belfry-Leader, "
                "X-Belfry-Node, X-Request-Id\r\n");
    if (cors_asks(http)) {
        buf_add_lit(headers, "Access-Control-Allow-Methods: GET, HEAD, POST, PUT, PATCH, DELETE\r\n"
                             "Access-Control-Allow-Headers: Authorization, Content-Encoding, Content-Type, If-Match, "
                             "If-None-Match, If-Range, Idempotency-Key, Last-Event-ID, Range, Traceparent, Tracestate, "
                             "X-XSRF-TOKEN, X-Request-Id");
        add_ours(http, headers);
        buf_add_lit(headers, "\r\nAccess-Control-Max-Age: 86400\r\n");
    }
}
