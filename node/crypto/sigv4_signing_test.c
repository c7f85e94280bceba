/* Compares the derived keys with libsodium's HMAC. S3 servers have secrets that are longer than a block. */
#include "node/crypto/sigv4_signing.h"

#include <sodium.h>

#include "tests/support/test.h"

static void test_secrets_of_every_length_give_the_right_key(void **unused)
{
    uint8_t text[260] = "AWS4", expected[SIGV4_HASH_BYTES];
    struct sigv4_hasher *hasher = sigv4_hasher_new();
    (void)unused;
    for (size_t len = 4; len < sizeof text; len++) {
        crypto_auth_hmacsha256_state state;
        struct sigv4_key key;
        assert_int_equal(crypto_auth_hmacsha256_init(&state, text, len), 0);
        assert_int_equal(crypto_auth_hmacsha256_update(&state, (const uint8_t *)"day", 3), 0);
        assert_int_equal(crypto_auth_hmacsha256_final(&state, expected), 0);
        sigv4_derive(hasher, bytes_of(text + 4, len - 4), BYTES_LIT("day"), &key);
        assert_memory_equal(key.b, expected, sizeof expected);
        text[len] = (uint8_t)len;
    }
    sigv4_hasher_free(hasher);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_secrets_of_every_length_give_the_right_key)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
