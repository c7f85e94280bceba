/* AWS Signature Version 4, from the canonical request on: for the verifier of SQS and for the client of S3. */
#ifndef BELFRY_CRYPTO_SIGV4_SIGNING_H
#define BELFRY_CRYPTO_SIGV4_SIGNING_H

#include "node/base/bytes.h"

#define SIGV4_ALGORITHM "AWS4-HMAC-SHA256"
enum { SIGV4_HASH_BYTES = 32, SIGV4_SCOPE_BYTES = 128 };

/* For one thread. */
struct sigv4_hasher;
struct sigv4_hasher *sigv4_hasher_new(void);
void sigv4_hasher_free(struct sigv4_hasher *hasher);

struct sigv4_key {
    uint8_t b[SIGV4_HASH_BYTES];
};
/* The scope is DAY/REGION/SERVICE/aws4_request. */
void sigv4_derive(struct sigv4_hasher *hasher, struct bytes secret, struct bytes scope, struct sigv4_key *out);

/* Hashes the body. Returns the hasher's empty buffer, to which the caller appends the canonical request. */
struct buf *sigv4_begin(struct sigv4_hasher *hasher, struct bytes body, uint8_t out_hash[SIGV4_HASH_BYTES]);
void sigv4_add_hex(struct buf *out, const uint8_t raw[SIGV4_HASH_BYTES]);
/* Appends a header's trimmed value, with one space for each run of spaces and tabs. */
void sigv4_add_value(struct buf *out, struct bytes value);
/* Signs the canonical request in the hasher's buffer. */
void sigv4_sign(struct sigv4_hasher *hasher, const struct sigv4_key *key, struct bytes date, struct bytes scope,
                uint8_t out[SIGV4_HASH_BYTES]);

#endif
