/* The cryptography of Web Push: message encryption (RFC 8291) and the sender's token (VAPID, RFC 8292). Any thread. */
#ifndef BELFRY_CRYPTO_WEB_PUSH_H
#define BELFRY_CRYPTO_WEB_PUSH_H

#include "node/base/bytes.h"
#include "node/base/err.h"

enum {
    WEB_PUSH_PUBLIC_BYTES = 65, /* an uncompressed point of P-256 */
    WEB_PUSH_PRIVATE_BYTES = 32,
    WEB_PUSH_AUTH_BYTES = 16,
    WEB_PUSH_SALT_BYTES = 16,
    WEB_PUSH_PLAINTEXT_BYTES = 3993 /* the most that fits in the 4096 bytes that every push service accepts */
};

struct web_push_key {
    uint8_t public_key[WEB_PUSH_PUBLIC_BYTES], private_key[WEB_PUSH_PRIVATE_BYTES];
};
void web_push_key_generate(struct web_push_key *out);
/* Whether these bytes are an uncompressed point on the curve. */
bool web_push_is_public_key(struct bytes point);

/* The keys of a browser's subscription. */
struct web_push_receiver {
    struct bytes public_key, auth;
};
/* Appends a body in the content coding aes128gcm. Returns false, and appends nothing, if a key is invalid or the text
 * is too long. */
bool web_push_encrypt(const struct web_push_receiver *to, struct bytes plaintext, struct buf *out) MUST_USE;
/* The same with a given key pair and salt, which must never be used again. */
bool web_push_encrypt_with(const struct web_push_receiver *to, const struct web_push_key *ephemeral,
                           const uint8_t salt[WEB_PUSH_SALT_BYTES], struct bytes plaintext, struct buf *out) MUST_USE;

struct vapid_claims {
    struct bytes audience; /* the push service's origin */
    struct bytes subject;  /* a mailto: or https: URI of the operator; may be empty */
    int64_t expires_s;
};
/* Appends the value of the Authorization header. Returns false, and appends nothing, if the key is invalid. */
bool vapid_authorization_add(struct buf *out, const struct web_push_key *key,
                             const struct vapid_claims *claims) MUST_USE;

#endif
