/* The rate limits that --limits and the option `limits` of --listen set. node/api/access/rate_limits.h enforces them.
 */
#ifndef BELFRY_RATE_POLICIES_H
#define BELFRY_RATE_POLICIES_H

#include "node/base/buckets.h"
#include "node/base/bytes.h"

/* The classes of requests; a client has a bucket for each. */
enum rate_class {
    RATE_READ,
    RATE_WRITE,
    RATE_SIGN_IN, /* operations that hash a password: sign-up, login, a new password */
    RATE_CLASSES
};

struct rate_policy {
    struct bucket_rate rate; /* quota 0: no limit */
    char headers[96];        /* the field RateLimit-Policy, and the first part of RateLimit */
    unsigned headers_len;
};

struct rate_policies {
    struct rate_policy list[RATE_CLASSES];
};

#define RATE_POLICIES_DEFAULT "read=300000/60 write=120000/60 sign-in=300/300"

/* Reads "off", or limits separated by spaces: "write=600/60" allows 600 writes in 60 seconds, "write=off" any number.
 * Changes only the classes that the text names. Returns false if the text is wrong; *why says where. */
bool rate_policies_parse(const char *text, struct rate_policies *policies, struct buf *why) MUST_USE;

#endif
