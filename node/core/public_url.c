#include "node/core/public_url.h"

#include <stdio.h>

#include "node/http/cors.h"

struct bytes public_url_origin(const char *text)
{
    struct bytes url = bytes_str(text);
    url.len -= url.len > 0 && url.ptr[url.len - 1] == '/';
    return url;
}

struct bytes public_url_of_listener(const char *listen)
{
    struct bytes rest = bytes_str(listen), url = {0};
    while (rest.ptr != NULL) {
        struct bytes value = bytes_cut(&rest, ','), name = bytes_cut(&value, '=');
        if (bytes_is(name, "url")) {
            url = value;
        }
    }
    url.len -= url.len > 0 && url.ptr[url.len - 1] == '/';
    return url;
}

static bool ends_with(struct bytes text, const char *end)
{
    size_t len = strlen(end);
    return text.len > len && memcmp(text.ptr + text.len - len, end, len) == 0;
}

/* Browsers leave out the port that the scheme has anyway, so an origin that names it would never match. */
bool public_url_is_good(const char *text, struct buf *why)
{
    struct bytes url = public_url_origin(text);
    bool tls = bytes_start_with(url, BYTES_LIT("https://"));
    bool web = tls || bytes_start_with(url, BYTES_LIT("http://"));
    char copy[256];
    (void)snprintf(copy, sizeof copy, "%.*s", (int)url.len, (const char *)url.ptr);
    bool good = web && url.len < sizeof copy && strchr(copy, ' ') == NULL && cors_are_origins(copy) &&
                !ends_with(url, tls ? ":443" : ":80");
    buf_printf(why,
               "'%s' is not a URL as browsers show it, like https://belfry.example.org/: lowercase, without a path, "
               "and without the default port (443 for https, 80 for http)",
               text);
    return good || text[0] == 0;
}
