/* Keys on the curve P-256, and ES256 signatures (RFC 7518, section 3.4). Any thread. */
#ifndef BELFRY_CRYPTO_ES256_H
#define BELFRY_CRYPTO_ES256_H

#include <openssl/evp.h>

#include "node/base/bytes.h"

enum { P256_SCALAR_BYTES = 32, P256_POINT_BYTES = 65 /* uncompressed: 4, x, y */, ES256_SIGNATURE_BYTES = 64 };

struct p256_pair {
    uint8_t point[P256_POINT_BYTES], scalar[P256_SCALAR_BYTES];
};
/* The same seed always gives the same pair. It is a secret of 32 to 64 bytes. */
void p256_derive(struct bytes seed, struct p256_pair *out);
/* `scalar` may be NULL. Returns NULL if the key is invalid, as when the point is not on the curve. */
EVP_PKEY *p256_import(struct bytes point, const uint8_t *scalar);

void es256_sign(EVP_PKEY *key, struct bytes text, uint8_t out[ES256_SIGNATURE_BYTES]);
/* Anybody can turn a valid signature (r, s) into a second one, (r, -s). So a signature must not identify its text. */
bool es256_verify(EVP_PKEY *key, struct bytes text, const uint8_t signature[ES256_SIGNATURE_BYTES]) MUST_USE;

#endif
