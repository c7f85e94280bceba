#include "node/base/host_port.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <stdio.h>

#include "node/base/text.h"

static bool PRINTF_LIKE(3, 4) wrong(char *why, size_t why_cap, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    (void)vsnprintf(why, why_cap, fmt, args);
    va_end(args);
    return false;
}

/* The RFCs allow no underscores in host names, but many container platforms use them. */
static bool is_name(const char *host)
{
    size_t label = 0;
    for (const char *at = host; *at != 0; at++) {
        if (*at == '.' ? label == 0 : !isalnum((unsigned char)*at) && *at != '-' && *at != '_') {
            return false;
        }
        label = *at == '.' ? 0 : label + 1;
    }
    return host[0] != 0;
}

static bool is_ip6(const char *host)
{
    struct in6_addr ip;
    return inet_pton(AF_INET6, host, &ip) == 1;
}

bool host_port_parse(const char *text, struct host_port *out, char *why, size_t why_cap)
{
    const char *colon = strrchr(text, ':');
    uint64_t port;
    *out = (struct host_port){0};
    if (is_ip6(text)) {
        return wrong(why, why_cap, "'%.200s' must be written as [%.200s]:PORT", text, text);
    }
    if (text[0] != 0 && strspn(text, "0123456789") == strlen(text)) {
        return wrong(why, why_cap, "'%.200s' has no address: write ADDR:PORT, like 127.0.0.1:%.200s", text, text);
    }
    if (colon == NULL || strchr(colon, ']') != NULL) {
        return wrong(why, why_cap, "'%.200s' has no port: write %.200s:PORT", text, text);
    }
    if (!text_parse_u64(bytes_str(colon + 1), &port) || port > UINT16_MAX) {
        return wrong(why, why_cap, "'%.200s': '%.30s' is not a port, a number up to 65535", text, colon + 1);
    }
    size_t len = (size_t)(colon - text);
    bool brackets = len > 2 && text[0] == '[' && text[len - 1] == ']';
    text += brackets;
    len -= brackets ? 2 : 0;
    if (len >= sizeof out->host) {
        return wrong(why, why_cap, "'%.60s...' is too long for a host name", text);
    }
    (void)snprintf(out->host, sizeof out->host, "%.*s", (int)len, text);
    out->port = (uint16_t)port;
    if (brackets ? !is_ip6(out->host) : !is_name(out->host)) {
        return wrong(why, why_cap, "'%.200s' is neither a name nor an IP address: write HOST:PORT", out->host);
    }
    return true;
}

bool host_port_is_number(const struct host_port *address, struct sockaddr_storage *out)
{
    struct sockaddr_in *four = (struct sockaddr_in *)out;
    struct sockaddr_in6 *six = (struct sockaddr_in6 *)out;
    const char *host = strcmp(address->host, "localhost") == 0 ? "127.0.0.1" : address->host;
    memset(out, 0, sizeof *out);
    if (inet_pton(AF_INET, host, &four->sin_addr) == 1) {
        out->ss_family = AF_INET;
    } else if (inet_pton(AF_INET6, host, &six->sin6_addr) == 1) {
        out->ss_family = AF_INET6;
    } else {
        return false;
    }
    host_port_set_port(out, address->port);
    return true;
}

bool host_port_is_any(const struct host_port *address)
{
    struct sockaddr_storage number;
    static const struct in6_addr any = {0};
    if (!host_port_is_number(address, &number)) {
        return false;
    }
    return number.ss_family == AF_INET ? ((struct sockaddr_in *)&number)->sin_addr.s_addr == INADDR_ANY
                                       : memcmp(&((struct sockaddr_in6 *)&number)->sin6_addr, &any, sizeof any) == 0;
}

void host_port_set_port(struct sockaddr_storage *socket, uint16_t port)
{
    if (socket->ss_family == AF_INET) {
        ((struct sockaddr_in *)socket)->sin_port = htons(port);
    } else {
        ((struct sockaddr_in6 *)socket)->sin6_port = htons(port);
    }
}

void host_port_format(const struct sockaddr_storage *socket, char *out, size_t out_cap)
{
    char host[INET6_ADDRSTRLEN] = "";
    const struct sockaddr_in *four = (const struct sockaddr_in *)socket;
    const struct sockaddr_in6 *six = (const struct sockaddr_in6 *)socket;
    if (socket->ss_family == AF_INET) {
        (void)inet_ntop(AF_INET, &four->sin_addr, host, sizeof host);
        (void)snprintf(out, out_cap, "%s:%u", host, ntohs(four->sin_port));
    } else {
        (void)inet_ntop(AF_INET6, &six->sin6_addr, host, sizeof host);
        (void)snprintf(out, out_cap, "[%s]:%u", host, ntohs(six->sin6_port));
    }
}
