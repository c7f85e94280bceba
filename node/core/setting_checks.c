#include "node/core/setting_checks.h"

#include <stdlib.h>
#include <string.h>

#include "actors/shared/mail_text.h"
#include "actors/shared/quota.h"
#include "cluster/layout.h"
#include "node/base/host_port.h"
#include "node/base/log.h"
#include "node/base/net_address.h"
#include "node/base/text.h"
#include "node/core/balance_policy.h"
#include "node/core/rate_policies.h"
#include "node/outbound/oidc_http.h"
#include "node/outbound/s3_request.h"
#include "node/outbound/url_check.h"

enum { REASON_BYTES = 4096 };

static bool is_address(const char *value, struct host_port *out, struct buf *why)
{
    char reason[REASON_BYTES];
    bool good = host_port_parse(value, out, reason, sizeof reason);
    buf_add_str(why, good ? "" : reason);
    return good;
}

/* An empty value turns the setting off. */
static bool is_web_url(const char *value, unsigned rules, struct buf *why)
{
    const char *fault = value[0] == 0 ? NULL : url_fault(bytes_str(value), rules);
    if (fault != NULL) {
        buf_printf(why, "'%s' is not a URL: %s", value, fault);
    }
    return fault == NULL;
}

bool setting_peer_listen(const char *value, struct buf *why)
{
    struct host_port address;
    return is_address(value, &address, why);
}

/* No address, one or several, separated by commas. Other nodes must be able to dial them. */
bool setting_dialed(const char *value, struct buf *why)
{
    char *copy = strdup(value), *rest = NULL;
    struct host_port address;
    bool good = true;
    CHECK(copy != NULL);
    for (const char *peer = strtok_r(copy, ", ", &rest); peer != NULL && good; peer = strtok_r(NULL, ", ", &rest)) {
        good = is_address(peer, &address, why);
        if (good && (address.port == 0 || host_port_is_any(&address))) {
            buf_printf(why, "'%s' is a listen address; peers cannot connect to it", peer);
            good = false;
        }
    }
    free(copy);
    return good;
}

bool setting_level(const char *value, struct buf *why)
{
    enum log_level level;
    buf_printf(why, "'%s' is not debug, info, warn or error", value);
    return log_level_parse(value, &level);
}

/* Returns the origin as browsers send it, without the default port of its scheme. */
static struct bytes without_default_port(struct bytes origin)
{
    static const char *const ports[][2] = {{"https://", ":443"}, {"http://", ":80"}};
    for (size_t i = 0; i < ARRAY_LEN(ports); i++) {
        size_t len = strlen(ports[i][1]);
        if (bytes_start_with(origin, bytes_str(ports[i][0])) &&
            bytes_is(bytes_of(origin.ptr + origin.len - len, len), ports[i][1])) {
            return bytes_of(origin.ptr, origin.len - len);
        }
    }
    return origin;
}

void setting_origins_normalize(char *value)
{
    char *to = value, *end = value + strlen(value);
    for (struct bytes rest = bytes_str(value); rest.len > 0;) {
        struct bytes origin = without_default_port(bytes_cut(&rest, ' '));
        memmove(to, origin.ptr, origin.len);
        to += origin.len;
        if (rest.len > 0) {
            *to++ = ' ';
        }
    }
    memset(to, 0, (size_t)(end - to));
}

/* An origin in another form than that of browsers would never match. */
bool setting_origins(const char *value, struct buf *why)
{
    for (struct bytes rest = bytes_str(value); rest.len > 0 && strcmp(value, "*") != 0;) {
        struct bytes origin = bytes_cut(&rest, ' ');
        const char *fault = origin.len == 0 ? NULL : url_fault(origin, URL_ORIGIN | URL_ANY_SCHEME);
        if (fault != NULL) {
            buf_printf(why,
                       "'%.*s' is not an origin like https://app.example.org: %s; give * alone, or origins with "
                       "spaces between them",
                       (int)origin.len, (const char *)origin.ptr, fault);
            return false;
        }
    }
    return true;
}

bool setting_s3_addressing(const char *value, struct buf *why)
{
    enum s3_addressing addressing;
    buf_printf(why, "'%s' is not auto, path or virtual", value);
    return s3_addressing_find(value, &addressing);
}

bool setting_balance(const char *value, struct buf *why)
{
    enum balance_policy policy;
    buf_printf(why, "'%s' is not round_robin, least_connections or weighted_response_time", value);
    return balance_policy_find(value, &policy);
}

bool setting_copies(const char *value, struct buf *why)
{
    buf_printf(why, "'%s' is not 3, 5 or all", value);
    return value[0] == 0 || strcmp(value, "3") == 0 || strcmp(value, "5") == 0 || strcmp(value, "all") == 0;
}

bool setting_zone(const char *value, struct buf *why)
{
    size_t len = strspn(value, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_/:");
    buf_printf(why, "'%s' is not a name of up to %d letters, digits and characters of .-_/:", value,
               LAYOUT_ZONE_BYTES - 1);
    return value[len] == 0 && len < LAYOUT_ZONE_BYTES;
}

bool setting_limits(const char *value, struct buf *why)
{
    struct rate_policies policies;
    return rate_policies_parse(value, &policies, why);
}

bool signup_mode_find(const char *value, enum signup_mode *out)
{
    static const char *const names[] = {[SIGNUP_OPEN] = "open", [SIGNUP_INVITE] = "invite", [SIGNUP_CLOSED] = "closed"};
    *out = SIGNUP_OPEN;
    while (*out < SIGNUP_CLOSED && strcmp(value, names[*out]) != 0) {
        (*out)++;
    }
    return strcmp(value, names[*out]) == 0;
}

bool setting_signup(const char *value, struct buf *why)
{
    enum signup_mode mode;
    buf_printf(why, "'%s' is not open, invite or closed", value);
    return signup_mode_find(value, &mode);
}

bool setting_topic_creators(const char *value, struct buf *why)
{
    enum topic_creators creators;
    buf_printf(why, "'%s' is not all, bots or admins", value);
    return topic_creators_parse(value, &creators);
}

bool setting_oidc_signup(const char *value, struct buf *why)
{
    buf_printf(why, "'%s' is not as-signup or open", value);
    return strcmp(value, "as-signup") == 0 || strcmp(value, "open") == 0;
}

bool setting_issuer(const char *value, struct buf *why)
{
    if (!is_web_url(value, URL_ANY_CASE, why)) {
        return false;
    }
    buf_printf(why, "'%s' must start with https:// unless it is on this machine", value);
    return value[0] == 0 || oidc_is_safe(value);
}

/* The characters of a URI (RFC 3986), none of which JSON escapes: so a token's length has a bound. */
static bool is_claim(const char *value, struct buf *why)
{
    buf_printf(why, "'%s' is not one name or URL in ASCII, without spaces, quotes and backslashes", value);
    for (const char *at = value; *at != 0; at++) {
        if (*at <= ' ' || *at > '~' || strchr("\"\\<>", *at) != NULL) {
            return false;
        }
    }
    return true;
}

bool setting_token_algorithm(const char *value, struct buf *why)
{
    buf_printf(why, "'%s' is not EdDSA or ES256", value);
    return strcmp(value, "EdDSA") == 0 || strcmp(value, "ES256") == 0;
}

bool setting_token_issuer(const char *value, struct buf *why)
{
    return is_claim(value, why) && value[0] != 0;
}

bool setting_token_audience(const char *value, struct buf *why)
{
    return is_claim(value, why);
}

bool setting_quotas(const char *value, struct buf *why)
{
    struct quotas quotas;
    return quotas_parse(value, &quotas, why);
}

/* Any scheme, for the deep links of apps. */
bool setting_mail_link_url(const char *value, struct buf *why)
{
    size_t scheme = strspn(value, "abcdefghijklmnopqrstuvwxyz0123456789+-.");
    if (value[0] == 0) {
        return true;
    }
    if (scheme == 0 || strncmp(value + scheme, "://", 3) != 0 || value[scheme + 3] == 0 ||
        strpbrk(value, "#{}") != NULL) {
        buf_printf(why,
                   "'%s' is not a URL without # like https://app.example.org/account; "
                   "for other links, use {{token}} in --mail-templates",
                   value);
        return false;
    }
    bool is_web = strncmp(value, "http:", scheme + 1) == 0 || strncmp(value, "https:", scheme + 1) == 0;
    return (!is_web || is_web_url(value, 0, why)) && is_claim(value, why);
}

bool setting_password_policy(const char *value, struct buf *why)
{
    buf_printf(why, "'%s' is not basic, standard or strict", value);
    return strcmp(value, "basic") == 0 || strcmp(value, "standard") == 0 || strcmp(value, "strict") == 0;
}

bool setting_mail_from(const char *value, struct buf *why)
{
    struct bytes name, address;
    buf_printf(why, "'%s' is not an address like belfry@example.org, or Shop <app@example.org>", value);
    return value[0] == 0 || mail_parse_sender(bytes_str(value), &name, &address);
}

/* In an otpauth URI a colon ends the issuer, also a percent-encoded one. */
bool setting_app_name(const char *value, struct buf *why)
{
    buf_printf(why,
               "'%s' is not a name: use UTF-8 without colons, double quotes, backslashes, < > or control characters",
               value);
    return strchr(value, ':') == NULL && mail_is_display_name(bytes_str(value));
}

bool setting_networks(const char *value, struct buf *why)
{
    struct networks networks;
    return networks_parse(value, &networks, why);
}

bool setting_address(const char *value, struct buf *why)
{
    struct net_address address;
    buf_printf(why, "'%s' is not an IP address", value);
    return value[0] == 0 || net_address_parse(bytes_str(value), &address);
}

bool setting_push_contact(const char *value, struct buf *why)
{
    struct bytes rest = bytes_str(value), scheme = bytes_cut(&rest, ':');
    if (bytes_is(scheme, "https")) {
        return is_web_url(value, 0, why);
    }
    buf_printf(why, "'%s' is neither mailto:ADDRESS nor https://NAME", value);
    return value[0] == 0 || (bytes_is(scheme, "mailto") && strchr(value, ' ') == NULL && mail_can_reach(rest));
}

/* RFC 7065. Browsers refuse to create a connection if one URL is malformed, which would break direct calls too. */
static bool is_turn_url(struct bytes url)
{
    struct bytes query = url, rest = bytes_cut(&query, '?');
    bool has_query = rest.len < url.len;
    struct bytes scheme = bytes_cut(&rest, ':');
    if ((!bytes_is(scheme, "turn") && !bytes_is(scheme, "turns")) || rest.len == 0 ||
        (has_query && !bytes_is(query, "transport=udp") && !bytes_is(query, "transport=tcp"))) {
        return false;
    }
    bool is_ipv6 = rest.ptr[0] == '[';
    const char *letters =
        is_ipv6 ? "0123456789abcdefABCDEF:." : "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ-.";
    size_t end = is_ipv6;
    uint64_t port;
    while (end < rest.len && strchr(letters, rest.ptr[end]) != NULL) {
        end++;
    }
    if (end == is_ipv6 || (is_ipv6 && (end == rest.len || rest.ptr[end++] != ']'))) {
        return false;
    }
    return end == rest.len ||
           (rest.ptr[end] == ':' && text_parse_u64(bytes_of(rest.ptr + end + 1, rest.len - end - 1), &port) &&
            port >= 1 && port <= UINT16_MAX);
}

bool setting_turn_urls(const char *value, struct buf *why)
{
    for (struct bytes rest = bytes_str(value); rest.len > 0;) {
        struct bytes url = bytes_cut(&rest, ' ');
        if (url.len > 0 && !is_turn_url(url)) {
            buf_printf(why,
                       "'%.*s' is not like turn:HOST:3478 or turns:HOST:5349?transport=tcp; separate URLs by spaces",
                       (int)url.len, (const char *)url.ptr);
            return false;
        }
    }
    return true;
}

bool port_range_parse(const char *value, unsigned *out_min, unsigned *out_max)
{
    struct bytes last = bytes_str(value), first = bytes_cut(&last, '-');
    uint64_t min = 0, max = 0;
    bool is_good = value[0] == 0 || (text_parse_u64(first, &min) && text_parse_u64(last, &max) && min >= 1 &&
                                     min < max && max <= UINT16_MAX);
    *out_min = (unsigned)min;
    *out_max = (unsigned)max;
    return is_good;
}

bool setting_port_range(const char *value, struct buf *why)
{
    unsigned min, max;
    buf_printf(why, "'%s' is not a range of at least two ports, like 20000-20999", value);
    return port_range_parse(value, &min, &max);
}

bool setting_url(const char *value, struct buf *why)
{
    return is_web_url(value, 0, why);
}
