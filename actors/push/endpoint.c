/* Reads the origin of a push endpoint, for the audience of the VAPID token. libcurl reads the whole URL, and the HTTP
 * client checks the address that it connects to. */
#include "actors/push/endpoint.h"

#include <ctype.h>

#include "node/base/text.h"

static bool is_in(uint8_t c, const char *set)
{
    return c != 0 && strchr(set, c) != NULL;
}

static bool is_host(struct bytes host)
{
    bool is_ipv6 = host.len > 2 && host.ptr[0] == '[' && host.ptr[host.len - 1] == ']';
    for (size_t i = is_ipv6; i < host.len - is_ipv6; i++) {
        if (!isalnum(host.ptr[i]) && !is_in(host.ptr[i], is_ipv6 ? ":." : "-._")) {
            return false;
        }
    }
    return host.len > 0;
}

/* Takes the port off an authority, if it has one. */
static bool cut_port(struct bytes *authority, uint64_t *port)
{
    const uint8_t *colon = memrchr(authority->ptr, ':', authority->len);
    if (colon == NULL || authority->ptr[authority->len - 1] == ']') {
        return true;
    }
    struct bytes digits = bytes_of(colon + 1, (size_t)(authority->ptr + authority->len - colon - 1));
    authority->len -= digits.len + 1;
    return text_parse_u64(digits, port) && *port >= 1 && *port <= UINT16_MAX;
}

struct bytes push_endpoint_origin(struct bytes endpoint, struct arena *arena)
{
    struct bytes rest = endpoint, scheme = bytes_cut(&rest, ':');
    bool is_secure = bytes_is_nocase(scheme, "https");
    bool good = (is_secure || bytes_is_nocase(scheme, "http")) && bytes_start_with(rest, BYTES_LIT("//"));
    for (size_t i = 0; i < endpoint.len; i++) {
        good = good && endpoint.ptr[i] > ' ' && endpoint.ptr[i] < 0x7f;
    }
    if (!good) {
        return BYTES_NONE;
    }
    struct bytes host = bytes_of(rest.ptr + 2, 0);
    while (host.len < rest.len - 2 && !is_in(host.ptr[host.len], "/?#")) {
        host.len++;
    }
    uint64_t default_port = is_secure ? 443 : 80, port = default_port;
    if (!cut_port(&host, &port) || !is_host(host) ||
        !(is_secure || bytes_is(host, "127.0.0.1") || bytes_is(host, "[::1]") || bytes_is_nocase(host, "localhost"))) {
        return BYTES_NONE;
    }
    struct buf text = {0};
    buf_add_str(&text, is_secure ? "https://" : "http://");
    for (size_t i = 0; i < host.len; i++) {
        buf_add_char(&text, (char)tolower(host.ptr[i]));
    }
    if (port != default_port) {
        buf_printf(&text, ":%u", (unsigned)port);
    }
    struct bytes origin = arena_copy(arena, buf_bytes(&text));
    buf_free(&text);
    return origin;
}
