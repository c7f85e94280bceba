#include "node/base/net_address.h"

#include <arpa/inet.h>

#include "node/base/text.h"

static const uint8_t four_prefix[12] = {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff};

static bool is_four(const struct net_address *address)
{
    return memcmp(address->b, four_prefix, sizeof four_prefix) == 0;
}

struct net_address net_address_of_four(const void *four)
{
    struct net_address out;
    memcpy(out.b, four_prefix, sizeof four_prefix);
    memcpy(out.b + sizeof four_prefix, four, 4);
    return out;
}

bool net_address_parse(struct bytes text, struct net_address *out)
{
    char copy[NET_ADDRESS_TEXT];
    struct in_addr four;
    if (text.len == 0 || text.len >= sizeof copy || memchr(text.ptr, 0, text.len) != NULL) {
        return false;
    }
    memcpy(copy, text.ptr, text.len);
    copy[text.len] = 0;
    if (inet_pton(AF_INET, copy, &four) == 1) {
        *out = net_address_of_four(&four);
        return true;
    }
    return inet_pton(AF_INET6, copy, out->b) == 1;
}

void net_address_format(const struct net_address *address, char out[NET_ADDRESS_TEXT])
{
    bool four = is_four(address);
    CHECK(inet_ntop(four ? AF_INET : AF_INET6, address->b + (four ? sizeof four_prefix : 0), out, NET_ADDRESS_TEXT) !=
          NULL);
}

struct net_address net_address_of(const struct sockaddr_storage *socket)
{
    struct net_address out = {{0}};
    if (socket->ss_family == AF_INET) {
        out = net_address_of_four(&((const struct sockaddr_in *)socket)->sin_addr);
    } else if (socket->ss_family == AF_INET6) {
        memcpy(out.b, &((const struct sockaddr_in6 *)socket)->sin6_addr, sizeof out.b);
    }
    return out;
}

bool net_address_is_none(const struct net_address *address)
{
    static const struct net_address none = {{0}};
    return memcmp(address, &none, sizeof none) == 0;
}

struct net_address net_address_owner(const struct net_address *address)
{
    struct net_address out = *address;
    if (!is_four(address)) {
        memset(out.b + 8, 0, 8);
    }
    return out;
}

/* ---- networks ---- */

static bool network_parse(struct bytes text, struct net_address *out_first, unsigned *out_bits)
{
    uint64_t bits;
    struct bytes length = text, address = bytes_cut(&length, '/');
    if (!net_address_parse(address, out_first)) {
        return false;
    }
    bool four = memchr(address.ptr, ':', address.len) == NULL;
    unsigned most = four ? 32 : 128;
    if (length.ptr == NULL) {
        bits = most;
    } else if (!text_parse_u64(length, &bits) || bits > most) {
        return false;
    }
    *out_bits = (unsigned)bits + (four ? 96 : 0);
    return true;
}

bool networks_parse(const char *text, struct networks *out, struct buf *why)
{
    out->len = 0;
    while (*text != 0) {
        size_t len = strcspn(text, ", ");
        if (len > 0 && out->len == NETWORKS_MAX) {
            buf_printf(why, "'%.*s' is one too many: at most %d networks", (int)len, text, NETWORKS_MAX);
            return false;
        }
        if (len > 0 && !network_parse(bytes_of(text, len), &out->list[out->len].first, &out->list[out->len].bits)) {
            buf_printf(why, "'%.*s' is not a network: write 10.0.0.0/8, 2001:db8::/32 or an address", (int)len, text);
            return false;
        }
        out->len += len > 0;
        text += len + (text[len] != 0);
    }
    return true;
}

static bool is_in(const struct net_address *address, const struct net_address *first, unsigned bits)
{
    unsigned whole = bits / 8, rest = bits % 8;
    return memcmp(address->b, first->b, whole) == 0 &&
           (rest == 0 || (address->b[whole] ^ first->b[whole]) >> (8 - rest) == 0);
}

bool networks_have(const struct networks *networks, const struct net_address *address)
{
    for (size_t i = 0; i < networks->len; i++) {
        if (is_in(address, &networks->list[i].first, networks->list[i].bits)) {
            return true;
        }
    }
    return false;
}

/* ---- what is not public ---- */

bool net_address_is_public(const struct net_address *address)
{
    static const struct {
        uint8_t first[4];
        unsigned bits;
    } closed_four[] = {{{0, 0, 0, 0}, 8},      {{10, 0, 0, 0}, 8},     {{100, 64, 0, 0}, 10}, {{127, 0, 0, 0}, 8},
                       {{169, 254, 0, 0}, 16}, {{172, 16, 0, 0}, 12},  {{192, 0, 0, 0}, 24},  {{192, 0, 2, 0}, 24},
                       {{192, 88, 99, 0}, 24}, {{192, 168, 0, 0}, 16}, {{198, 18, 0, 0}, 15}, {{198, 51, 100, 0}, 24},
                       {{203, 0, 113, 0}, 24}, {{224, 0, 0, 0}, 4},    {{240, 0, 0, 0}, 4}};
    /* Of IPv6 only 2000::/3 is public, without these: protocols' own with Teredo, documentation, 6to4. */
    static const struct {
        struct net_address first;
        unsigned bits;
    } open_six = {{{0x20}}, 3},
      closed_six[] = {
          {{{0x20, 0x01}}, 23}, {{{0x20, 0x01, 0x0d, 0xb8}}, 32}, {{{0x20, 0x02}}, 16}, {{{0x3f, 0xff}}, 20}};
    if (is_four(address)) {
        for (size_t i = 0; i < ARRAY_LEN(closed_four); i++) {
            struct net_address first = net_address_of_four(closed_four[i].first);
            if (is_in(address, &first, closed_four[i].bits + 96)) {
                return false;
            }
        }
        return true;
    }
    for (size_t i = 0; i < ARRAY_LEN(closed_six); i++) {
        if (is_in(address, &closed_six[i].first, closed_six[i].bits)) {
            return false;
        }
    }
    return is_in(address, &open_six.first, open_six.bits);
}
