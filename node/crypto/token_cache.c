/* A first-in, first-out cache of verified tokens, and a thread-safe one that is made of several. */
#include "node/crypto/token_cache.h"

#include <pthread.h>
#include <stdlib.h>

#include "node/base/list.h"
#include "node/base/map.h"

enum {
    USUAL_TOKEN_BYTES = 640, /* tokens with an application's claims are longer, so fewer of them fit */
    EXPIRED_PER_ADD = 2,     /* more than one, so that a cache shrinks after a peak */
    SHARDS = 16
};

struct cached_token {
    struct token_entry entry;
    struct list by_age;
    size_t len;
    uint8_t token[];
};

struct token_cache {
    struct map map;
    struct list by_age;
    size_t capacity, token_bytes;
};

static bool has_token(const void *item, const void *token)
{
    const struct cached_token *cached = item;
    return bytes_eq(bytes_of(cached->token, cached->len), *(const struct bytes *)token);
}

/* Hashes only the token's end, which holds the whole signature. */
static uint64_t hash_of(struct bytes token)
{
    enum { END_BYTES = 96 };
    return map_hash(token.len <= END_BYTES ? token : bytes_of(token.ptr + token.len - END_BYTES, END_BYTES));
}

struct token_cache *token_cache_new(size_t capacity)
{
    struct token_cache *cache = mem_zalloc(sizeof *cache);
    map_init(&cache->map, has_token);
    list_init(&cache->by_age);
    cache->capacity = capacity;
    return cache;
}

static void drop_oldest(struct token_cache *cache)
{
    struct cached_token *oldest = container_of(list_pop(&cache->by_age), struct cached_token, by_age);
    map_remove(&cache->map, hash_of(bytes_of(oldest->token, oldest->len)), oldest);
    cache->token_bytes -= oldest->len;
    free(oldest);
}

void token_cache_free(struct token_cache *cache)
{
    if (cache == NULL) {
        return;
    }
    while (cache->map.len > 0) {
        drop_oldest(cache);
    }
    map_close(&cache->map);
    free(cache);
}

struct token_entry *token_cache_find(struct token_cache *cache, struct bytes token)
{
    struct cached_token *cached = map_find(&cache->map, hash_of(token), &token);
    return cached == NULL ? NULL : &cached->entry;
}

static bool oldest_has_expired(struct token_cache *cache, int64_t now_ms)
{
    return cache->map.len > 0 &&
           claims_end_ms(&container_of(cache->by_age.next, struct cached_token, by_age)->entry.claims) <= now_ms;
}

struct token_entry *token_cache_add(struct token_cache *cache, struct bytes token, const struct claims *claims,
                                    int64_t now_ms)
{
    for (unsigned i = 0; i < EXPIRED_PER_ADD && oldest_has_expired(cache, now_ms); i++) {
        drop_oldest(cache);
    }
    while (cache->map.len >= cache->capacity || cache->token_bytes >= cache->capacity * USUAL_TOKEN_BYTES) {
        drop_oldest(cache);
    }
    struct cached_token *cached = mem_zalloc(sizeof *cached + token.len);
    cached->entry.claims = *claims;
    cached->len = token.len;
    memcpy(cached->token, token.ptr, token.len);
    cache->token_bytes += token.len;
    list_add_tail(&cache->by_age, &cached->by_age);
    map_add(&cache->map, hash_of(token), cached);
    return &cached->entry;
}

/* ---- shared by the workers ---- */

struct token_shard {
    pthread_mutex_t mutex;
    struct token_cache *cache;
};

struct shared_tokens {
    struct token_shard shards[SHARDS];
};

struct token_digest token_digest_of(struct bytes token)
{
    struct token_digest digest;
    CHECK(crypto_generichash(digest.b, sizeof digest.b, token.ptr, token.len, NULL, 0) == 0);
    return digest;
}

struct shared_tokens *shared_tokens_new(void)
{
    struct shared_tokens *tokens = mem_zalloc(sizeof *tokens);
    for (unsigned i = 0; i < SHARDS; i++) {
        CHECK(pthread_mutex_init(&tokens->shards[i].mutex, NULL) == 0);
        tokens->shards[i].cache = token_cache_new(LIMIT_NODE_TOKENS / SHARDS);
    }
    return tokens;
}

void shared_tokens_free(struct shared_tokens *tokens)
{
    for (unsigned i = 0; i < SHARDS; i++) {
        (void)pthread_mutex_destroy(&tokens->shards[i].mutex);
        token_cache_free(tokens->shards[i].cache);
    }
    free(tokens);
}

static struct token_shard *lock_shard(struct shared_tokens *tokens, const struct token_digest *digest)
{
    struct token_shard *shard = &tokens->shards[digest->b[0] % SHARDS];
    CHECK(pthread_mutex_lock(&shard->mutex) == 0);
    return shard;
}

bool shared_tokens_find(struct shared_tokens *tokens, const struct token_digest *digest, struct claims *out)
{
    struct token_shard *shard = lock_shard(tokens, digest);
    const struct token_entry *entry = token_cache_find(shard->cache, bytes_of(digest->b, sizeof digest->b));
    bool is_found = entry != NULL;
    if (is_found) {
        *out = entry->claims;
    }
    CHECK(pthread_mutex_unlock(&shard->mutex) == 0);
    return is_found;
}

void shared_tokens_add(struct shared_tokens *tokens, const struct token_digest *digest, const struct claims *claims,
                       int64_t now_ms)
{
    struct token_shard *shard = lock_shard(tokens, digest);
    struct bytes key = bytes_of(digest->b, sizeof digest->b);
    if (token_cache_find(shard->cache, key) == NULL) { /* another worker may have verified it meanwhile */
        (void)token_cache_add(shard->cache, key, claims, now_ms);
    }
    CHECK(pthread_mutex_unlock(&shard->mutex) == 0);
}
