#include "node/core/rate_policies.h"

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

static bool set_one(struct bytes word, struct rate_policies *policies, struct buf *why)
{
    struct bytes seconds = word, name = bytes_cut(&seconds, '='), quota = bytes_cut(&seconds, '/');
    uint64_t q = 0, s = 0;
    bool off = bytes_is(quota, "off") && seconds.ptr == NULL;
    bool good = off || (text_parse_u64(quota, &q) && q > 0 && q <= QUOTA_MAX && seconds.len > 0 &&
                        quantity_parse(seconds, QUANTITY_S, 1, WINDOW_S_MAX, &s, why));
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
