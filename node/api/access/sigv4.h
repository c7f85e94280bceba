/* Checks AWS Signature Version 4, in the Authorization header or in the query, as all services but S3 take it. The body
 * is always hashed, whatever x-amz-content-sha256 says. node/outbound/s3_signature.h has the signing side. */
#ifndef BELFRY_API_SIGV4_H
#define BELFRY_API_SIGV4_H

#include "node/base/digest.h"
#include "node/crypto/sigv4_signing.h"
#include "node/http/http.h"

enum { SIGV4_SKEW_MS = 15 * 60 * 1000, SIGV4_DATE_CHARS = 16, SIGV4_QUERY_BYTES = 1024 };

/* All parts borrow from the request or from the struct itself. */
struct sigv4 {
    struct bytes access_key_id;
    struct bytes scope;           /* DAY/REGION/SERVICE/aws4_request, of at most SIGV4_SCOPE_BYTES */
    struct bytes region, service; /* letters, digits and -_. */
    struct bytes signed_headers, date;
    int64_t date_ms, lifetime_ms;
    bool is_presigned;
    uint8_t signature[SIGV4_HASH_BYTES];
    char converted_date[SIGV4_DATE_CHARS + 1];
    uint8_t decoded[SIGV4_QUERY_BYTES];
};
bool sigv4_is_present(const struct http_request *http);
/* Returns NULL, or a sentence that says what is wrong. Host must be signed, and X-Amz-Target if there is one. */
const char *sigv4_parse(const struct http_request *http, struct sigv4 *out) MUST_USE;

/* Appends the path without empty and dot segments (RFC 3986 section 5.2.4). A signature fits all paths for which this
 * is the same, so only this form may decide what a request does. */
void sigv4_add_normal_path(struct buf *out, struct bytes path);

/* *out_body is the first half of the body's SHA-256. */
bool sigv4_matches(struct sigv4_hasher *hasher, const struct http_request *http, const struct sigv4 *signature,
                   const struct sigv4_key *key, struct digest *out_body) MUST_USE;

#endif
