#include "node/http/grammar.h"

#include <arpa/inet.h>

static bool is_alnum(uint8_t c)
{
    uint8_t low = c | 0x20;
    return (c >= '0' && c <= '9') || (low >= 'a' && low <= 'z');
}

static bool is_hex(uint8_t c)
{
    uint8_t low = c | 0x20;
    return (c >= '0' && c <= '9') || (low >= 'a' && low <= 'f');
}

static bool is_digits(struct bytes text)
{
    for (size_t i = 0; i < text.len; i++) {
        if (text.ptr[i] < '0' || text.ptr[i] > '9') {
            return false;
        }
    }
    return true;
}

static bool is_one_of(uint8_t c, const char *others)
{
    return c != 0 && strchr(others, c) != NULL;
}

/* ---- host and port ---- */

#define SUB_DELIMS "!$&'()*+,;="

static bool is_name_char(uint8_t c)
{
    return is_alnum(c) || is_one_of(c, "-._~" SUB_DELIMS);
}

static bool is_reg_name(struct bytes text)
{
    for (size_t i = 0; i < text.len; i++) {
        if (text.ptr[i] == '%' && text.len - i > 2 && is_hex(text.ptr[i + 1]) && is_hex(text.ptr[i + 2])) {
            i += 2;
        } else if (!is_name_char(text.ptr[i])) {
            return false;
        }
    }
    return true;
}

/* v, hexadecimal digits, a dot, and then any characters that a name or a port may have. */
static bool is_future_address(struct bytes text)
{
    size_t dot = 1;
    while (dot < text.len && is_hex(text.ptr[dot])) {
        dot++;
    }
    if (dot == 1 || dot + 1 >= text.len || text.ptr[dot] != '.') {
        return false;
    }
    for (size_t i = dot + 1; i < text.len; i++) {
        if (!is_name_char(text.ptr[i]) && text.ptr[i] != ':') {
            return false;
        }
    }
    return true;
}

/* Checks the text between the brackets. */
static bool is_address(struct bytes text)
{
    char copy[INET6_ADDRSTRLEN];
    struct in6_addr address;
    if (text.len > 0 && (text.ptr[0] | 0x20) == 'v') {
        return is_future_address(text);
    }
    if (text.len >= sizeof copy || (text.len > 0 && memchr(text.ptr, 0, text.len) != NULL)) {
        return false;
    }
    memcpy(copy, text.ptr, text.len);
    copy[text.len] = 0;
    return inet_pton(AF_INET6, copy, &address) == 1;
}

bool http_is_authority(struct bytes text)
{
    if (text.len == 0) {
        return true;
    }
    bool literal = text.ptr[0] == '[';
    const uint8_t *end = memchr(text.ptr, literal ? ']' : ':', text.len);
    if (literal && (end == NULL || !is_address(bytes_of(text.ptr + 1, (size_t)(end - text.ptr) - 1)))) {
        return false;
    }
    size_t host = end == NULL ? text.len : (size_t)(end - text.ptr) + literal;
    struct bytes port = bytes_of(text.ptr + host, text.len - host);
    return (literal || is_reg_name(bytes_of(text.ptr, host))) &&
           (port.len == 0 || (port.ptr[0] == ':' && is_digits(bytes_of(port.ptr + 1, port.len - 1))));
}

struct bytes http_authority_of(struct bytes target)
{
    static const char *const schemes[] = {"http://", "https://"};
    if (target.len == 0 || target.ptr[0] == '/') { /* nearly always */
        return BYTES_NONE;
    }
    for (size_t i = 0; i < ARRAY_LEN(schemes); i++) {
        size_t len = strlen(schemes[i]), end = len;
        if (target.len < len || !bytes_is_nocase(bytes_of(target.ptr, len), schemes[i])) {
            continue;
        }
        while (end < target.len && target.ptr[end] != '/' && target.ptr[end] != '?') {
            end++;
        }
        return bytes_of(target.ptr + len, end - len);
    }
    return BYTES_NONE;
}

/* ---- the request line ---- */

bool http_is_token(struct bytes text)
{
    for (size_t i = 0; i < text.len; i++) {
        if (!is_alnum(text.ptr[i]) && !is_one_of(text.ptr[i], "!#$%&'*+-.^_`|~")) {
            return false;
        }
    }
    return text.len > 0;
}

static enum method method_named(struct bytes name)
{
    enum method method = METHOD_GET;
    while (method < METHOD_OTHER && !bytes_is(name, http_method_name(method))) {
        method++;
    }
    return method;
}

/* The target is a path, an absolute URI, or * for OPTIONS. */
static bool is_target(struct bytes target, enum method method)
{
    for (size_t i = 0; i < target.len; i++) {
        if (target.ptr[i] <= ' ' || target.ptr[i] >= 0x7f || target.ptr[i] == '#') {
            return false; /* RFC 3986: a URI is ASCII, and clients do not send the part from # on */
        }
    }
    struct bytes authority = http_authority_of(target);
    if (authority.ptr != NULL) {
        return authority.len > 0 && authority.ptr[0] != ':' && http_is_authority(authority);
    }
    return target.len > 0 && (target.ptr[0] == '/' || (method == METHOD_OPTIONS && bytes_is(target, "*")));
}

enum err http_read_line(struct bytes line, struct request_line *out)
{
    enum { VERSION = sizeof " HTTP/1.1" - 1 };
    const uint8_t *space = line.len == 0 ? NULL : memchr(line.ptr, ' ', line.len);
    size_t method = space == NULL ? 0 : (size_t)(space - line.ptr);
    if (!http_is_token(bytes_of(line.ptr, method)) || line.len < method + 1 + VERSION) {
        return ERR_BAD_REQUEST;
    }
    const uint8_t *version = line.ptr + line.len - VERSION;
    if (memcmp(version, " HTTP/", 6) != 0 || !is_digits(bytes_of(version + 6, 1)) || version[7] != '.' ||
        !is_digits(bytes_of(version + 8, 1))) {
        return ERR_BAD_REQUEST;
    }
    *out = (struct request_line){.method = method_named(bytes_of(line.ptr, method)),
                                 .target = bytes_of(space + 1, line.len - method - 1 - VERSION),
                                 .minor = (uint8_t)(version[8] - '0')};
    if (version[6] != '1') {
        return ERR_HTTP_VERSION;
    }
    if (out->method == METHOD_OTHER) {
        return ERR_NOT_IMPLEMENTED;
    }
    return is_target(out->target, out->method) ? OK : ERR_BAD_REQUEST;
}
