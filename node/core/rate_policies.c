#include "node/core/rate_policies.h"

#include <ctype.h>
#include <stdio.h>

#include "node/base/quantity.h"
#include "node/base/text.h"

enum { QUOTA_MAX = 1000000000, WINDOW_S_MAX = 86400 };

static const char *const names[RATE_CLASSES] = {"read", "write", "sign-in"};

/* The header fields of draft-ietf-httpapi-ratelimit-headers, as structured fields (RFC 9651): a list with one policy.
 */
static void set(struct rate_policy *policy, const char *name, uint64_t quota, uint64_t seconds)
{
    *policy = (struct rate_policy){.rate = {(int64_t)quota, (int64_t)seconds * 1000000000}};
    int len = snprintf(policy->headers, sizeof policy->headers,
                       "RateLimit-Policy: \"%s\";q=%llu;w=%llu\r\nRateLimit: \"%s\";r=", name,
                       (unsigned long long)quota, (unsigned long long)seconds, name);
    CHECK(len > 0 && (size_t)len < sizeof policy->headers);
    policy->headers_len = (unsigned)len;
}

/* A unit without a number means one of it, as in 600/min. */
static bool parse_window(struct bytes text, uint64_t *out, struct buf *why)
{
    struct buf one = {0};
    buf_add_char(&one, '1');
    buf_add_bytes(&one, text);
    bool is_unit = isalpha(text.ptr[0]) && quantity_parse(buf_bytes(&one), QUANTITY_S, 1, WINDOW_S_MAX, out, NULL);
    buf_free(&one);
    return is_unit || quantity_parse(text, QUANTITY_S, 1, WINDOW_S_MAX, out, why);
}

static bool set_one(struct bytes word, struct rate_policies *policies, struct buf *why)
{
    struct bytes seconds = word, name = bytes_cut(&seconds, '='), quota = bytes_cut(&seconds, '/');
    uint64_t q = 0, s = 0;
    bool off = bytes_is(quota, "off") && seconds.ptr == NULL;
    bool good = off || (text_parse_u64(quota, &q) && q > 0 && q <= QUOTA_MAX && seconds.len > 0 &&
                        parse_window(seconds, &s, why));
    for (size_t i = 0; i < RATE_CLASSES && good; i++) {
        if (bytes_is(name, names[i])) {
            set(&policies->list[i], names[i], q, s);
            return true;
        }
    }
    return false;
}

bool rate_policies_parse(const char *text, struct rate_policies *policies, struct buf *why)
{
    struct bytes rest = bytes_str(text);
    if (bytes_is(rest, "off")) {
        *policies = (struct rate_policies){0};
        return true;
    }
    while (rest.len > 0) {
        struct bytes word = bytes_cut(&rest, ' ');
        struct buf reason = {0};
        if (word.len > 0 && !set_one(word, policies, &reason)) {
            buf_printf(why, "'%.*s' is not off, or POLICY=REQUESTS/SECONDS like " RATE_POLICIES_DEFAULT, (int)word.len,
                       (const char *)word.ptr);
            buf_add_str(why, reason.len > 0 ? "; " : "");
            buf_add_bytes(why, buf_bytes(&reason));
            buf_free(&reason);
            return false;
        }
    }
    return true;
}
