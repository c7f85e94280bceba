#include "node/core/public_url.h"

#include "node/outbound/url_check.h"

enum { URL_BYTES_MAX = 255 };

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
    const char *fault = url.len > URL_BYTES_MAX ? "it is too long" : url_fault(url, URL_ORIGIN);
    if (fault == NULL && ends_with(url, bytes_start_with(url, BYTES_LIT("https://")) ? ":443" : ":80")) {
        fault = "leave out the default port (443 for https, 80 for http)";
    }
    if (fault != NULL) {
        buf_printf(why, "'%s' is not a URL as browsers show it, like https://belfry.example.org/: %s", text, fault);
    }
    return fault == NULL || text[0] == 0;
}
