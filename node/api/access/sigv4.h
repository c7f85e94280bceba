/* Checks the Authorization header of AWS Signature Version 4, as all services but S3 take it. The body is always
 * hashed, whatever x-amz-content-sha256 says. node/outbound/s3_signature.h has the signing side. */
#ifndef BELFRY_API_SIGV4_H
#define BELFRY_API_SIGV4_H

#include "node/base/digest.h"
#include "node/crypto/sigv4_signing.h"
#include "node/http/http.h"

enum { SIGV4_SKEW_MS = 15 * 60 * 1000 };

/* All parts borrow from the request. */
struct sigv4 {
    struct bytes access_key_id;
    struct bytes scope;           /* DAY/REGION/SERVICE/aws4_request, of at most SIGV4_SCOPE_BYTES */
    struct bytes region, service; /* letters, digits and -_. */
    struct bytes signed_headers, date;
    int64_t date_ms;
    uint8_t signature[SIGV4_HASH_BYTES];
};
/* Returns NULL, or a sentence that says what is wrong. Host must be signed, and X-Amz-Target if there is one. */
const char *sigv4_parse(const struct http_request *http, struct sigv4 *out) MUST_USE;

/* *out_body is the first half of the body's SHA-256. */
bool sigv4_matches(struct sigv4_hasher *hasher, const struct http_request *http, const struct sigv4 *signature,
                   const struct sigv4_key *key, struct digest *out_body) MUST_USE;

#endif
