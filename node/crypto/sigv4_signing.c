/* Derives the keys of AWS Signature Version 4, and signs canonical requests. SHA-256 is OpenSSL's, which uses the
 * processor's instructions for it; libsodium's does not, and every byte of every request is hashed. */
#include "node/crypto/sigv4_signing.h"

#include <openssl/evp.h>
#include <sodium.h>
#include <stdlib.h>

enum { BLOCK_BYTES = 64, KEEP_BYTES = 4096 };

struct sigv4_hasher {
    EVP_MD *sha256;
    EVP_MD_CTX *context;
    struct buf text;
};

struct sigv4_hasher *sigv4_hasher_new(void)
{
    struct sigv4_hasher *hasher = mem_zalloc(sizeof *hasher);
    hasher->sha256 = EVP_MD_fetch(NULL, "SHA256", NULL);
    hasher->context = EVP_MD_CTX_new();
    CHECK(hasher->sha256 != NULL && hasher->context != NULL);
    return hasher;
}

void sigv4_hasher_free(struct sigv4_hasher *hasher)
{
    if (hasher != NULL) {
        EVP_MD_CTX_free(hasher->context);
        EVP_MD_free(hasher->sha256);
        buf_free(&hasher->text);
        free(hasher);
    }
}

static void hash(struct sigv4_hasher *hasher, struct bytes first, struct bytes second, uint8_t out[SIGV4_HASH_BYTES])
{
    CHECK(EVP_DigestInit_ex(hasher->context, hasher->sha256, NULL) == 1);
    CHECK(EVP_DigestUpdate(hasher->context, first.ptr, first.len) == 1);
    CHECK(EVP_DigestUpdate(hasher->context, second.ptr, second.len) == 1);
    CHECK(EVP_DigestFinal_ex(hasher->context, out, NULL) == 1);
}

/* RFC 2104, for a key of at most a block. `out` may be the key's memory. */
static void hmac(struct sigv4_hasher *hasher, struct bytes key, struct bytes text, uint8_t out[SIGV4_HASH_BYTES])
{
    uint8_t pad[BLOCK_BYTES] = {0}, inner[SIGV4_HASH_BYTES];
    memcpy(pad, key.ptr, key.len);
    for (size_t i = 0; i < sizeof pad; i++) {
        pad[i] ^= 0x36;
    }
    hash(hasher, bytes_of(pad, sizeof pad), text, inner);
    for (size_t i = 0; i < sizeof pad; i++) {
        pad[i] ^= 0x36 ^ 0x5c;
    }
    hash(hasher, bytes_of(pad, sizeof pad), bytes_of(inner, sizeof inner), out);
    sodium_memzero(pad, sizeof pad);
}

void sigv4_derive(struct sigv4_hasher *hasher, struct bytes secret, struct bytes scope, struct sigv4_key *out)
{
    uint8_t first[BLOCK_BYTES] = "AWS4";
    if (secret.len > sizeof first - 4) { /* RFC 2104 hashes a key that is longer than a block */
        hash(hasher, BYTES_LIT("AWS4"), secret, first);
    } else {
        memcpy(first + 4, secret.ptr, secret.len);
    }
    for (struct bytes key = bytes_of(first, sizeof first); scope.ptr != NULL; key = bytes_of(out->b, sizeof out->b)) {
        hmac(hasher, key, bytes_cut(&scope, '/'), out->b);
    }
    sodium_memzero(first, sizeof first);
}

struct buf *sigv4_begin(struct sigv4_hasher *hasher, struct bytes body, uint8_t out_hash[SIGV4_HASH_BYTES])
{
    hash(hasher, body, BYTES_NONE, out_hash);
    hasher->text.len = 0;
    return &hasher->text;
}

void sigv4_add_hex(struct buf *out, const uint8_t raw[SIGV4_HASH_BYTES])
{
    uint8_t *to = buf_room(out, (size_t)2 * SIGV4_HASH_BYTES);
    for (size_t i = 0; i < SIGV4_HASH_BYTES; i++) {
        *to++ = (uint8_t) "0123456789abcdef"[raw[i] >> 4];
        *to++ = (uint8_t) "0123456789abcdef"[raw[i] & 15];
    }
    out->len += (size_t)2 * SIGV4_HASH_BYTES;
}

void sigv4_add_value(struct buf *out, struct bytes value)
{
    uint8_t *to = buf_room(out, value.len);
    size_t len = 0;
    for (size_t i = 0; i < value.len; i++) {
        uint8_t c = value.ptr[i] == '\t' ? ' ' : value.ptr[i];
        if (c != ' ' || len == 0 || to[len - 1] != ' ') {
            to[len++] = c;
        }
    }
    out->len += len;
}

void sigv4_sign(struct sigv4_hasher *hasher, const struct sigv4_key *key, struct bytes date, struct bytes scope,
                uint8_t out[SIGV4_HASH_BYTES])
{
    struct buf *text = &hasher->text;
    hash(hasher, buf_bytes(text), BYTES_NONE, out);

    text->len = 0;
    buf_add_lit(text, SIGV4_ALGORITHM "\n");
    buf_add_bytes(text, date);
    buf_add_char(text, '\n');
    buf_add_bytes(text, scope);
    buf_add_char(text, '\n');
    sigv4_add_hex(text, out);
    hmac(hasher, bytes_of(key->b, sizeof key->b), buf_bytes(text), out);
    if (text->cap > KEEP_BYTES) {
        buf_free(text);
    }
}
