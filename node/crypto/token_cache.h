/* The claims of verified tokens. A signature costs several times as much as a simple request, so a node checks each
 * token once. Every worker has a cache without a lock, and behind these the node has a shared one.
 *
 * An entry says only that the signature was good: the caller still checks expiry and revocation. A full cache drops
 * its oldest entry, which is usually the next to expire. */
#ifndef BELFRY_CRYPTO_TOKEN_CACHE_H
#define BELFRY_CRYPTO_TOKEN_CACHE_H

#include "node/crypto/token.h"

/* For one thread. An entry is valid until the next token_cache_add. now_ms is the cluster's time. */
struct token_cache;
struct token_cache *token_cache_new(size_t capacity);
void token_cache_free(struct token_cache *cache);
struct token_entry *token_cache_find(struct token_cache *cache, struct bytes token);
/* The token must not be in the cache. */
struct token_entry *token_cache_add(struct token_cache *cache, struct bytes token, const struct claims *claims,
                                    int64_t now_ms);

/* For any thread. It stores digests, so the length of a token costs no memory. */
struct shared_tokens;
struct token_digest {
    uint8_t b[crypto_generichash_BYTES];
};
struct token_digest token_digest_of(struct bytes token);
struct shared_tokens *shared_tokens_new(void);
void shared_tokens_free(struct shared_tokens *tokens);
bool shared_tokens_find(struct shared_tokens *tokens, const struct token_digest *digest, struct claims *out) MUST_USE;
void shared_tokens_add(struct shared_tokens *tokens, const struct token_digest *digest, const struct claims *claims,
                       int64_t now_ms);

#endif
