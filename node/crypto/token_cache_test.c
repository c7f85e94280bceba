/* A cache of tokens drops its oldest and its expired entries, and keeps the others. */
#include "node/crypto/token_cache.h"

#include "tests/support/test.h"

enum { CAPACITY = 100, ISSUED_MS = 1000, LIFETIME_S = 60 };

static void add(struct token_cache *cache, unsigned token, int64_t now_ms)
{
    struct claims claims = {.jti = id_make(now_ms, 1, token), .lifetime_s = LIFETIME_S};
    assert_non_null(token_cache_add(cache, bytes_of(&token, sizeof token), &claims, now_ms));
}

static bool has(struct token_cache *cache, unsigned token)
{
    return token_cache_find(cache, bytes_of(&token, sizeof token)) != NULL;
}

static void test_a_full_cache_drops_one_token_for_each_new_one(void **state)
{
    struct token_cache *cache = token_cache_new(CAPACITY);
    (void)state;
    for (unsigned newest = 0; newest < 3 * CAPACITY; newest++) {
        add(cache, newest, ISSUED_MS);
        for (unsigned token = 0; token <= newest; token++) {
            assert_int_equal(has(cache, token), newest - token < CAPACITY);
        }
    }
    token_cache_free(cache);
}

static void test_expired_tokens_go_before_the_cache_is_full(void **state)
{
    struct token_cache *cache = token_cache_new(CAPACITY);
    (void)state;
    add(cache, 1, ISSUED_MS);
    add(cache, 2, ISSUED_MS + 1);
    add(cache, 3, ISSUED_MS + LIFETIME_S * 1000);
    assert_true(!has(cache, 1) && has(cache, 2) && has(cache, 3));
    token_cache_free(cache);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_a_full_cache_drops_one_token_for_each_new_one),
                                       cmocka_unit_test(test_expired_tokens_go_before_the_cache_is_full)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
