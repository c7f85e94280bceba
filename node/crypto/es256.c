/* ECDSA with P-256 and SHA-256, on OpenSSL's primitives. */
#include "node/crypto/es256.h"

#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/param_build.h>
#include <sodium.h>

enum { UNCOMPRESSED = 4, SIGNATURE_DER_BYTES = 72 };

/* Rejection sampling: about one candidate in 2^32 is not below the group's order. */
void p256_derive(struct bytes seed, struct p256_pair *out)
{
    uint8_t context[] = "0 belfry ES256 key";
    EC_GROUP *group = EC_GROUP_new_by_curve_name(NID_X9_62_prime256v1);
    EC_POINT *point = EC_POINT_new(group);
    BIGNUM *scalar = BN_secure_new();
    CHECK(point != NULL && scalar != NULL);
    BN_set_flags(scalar, BN_FLG_CONSTTIME);
    do {
        CHECK(crypto_generichash(out->scalar, sizeof out->scalar, context, sizeof context, seed.ptr, seed.len) == 0);
        CHECK(BN_bin2bn(out->scalar, sizeof out->scalar, scalar) != NULL);
        context[0]++;
    } while (BN_is_zero(scalar) || BN_cmp(scalar, EC_GROUP_get0_order(group)) >= 0);
    CHECK(EC_POINT_mul(group, point, scalar, NULL, NULL, NULL) == 1);
    CHECK(EC_POINT_point2oct(group, point, POINT_CONVERSION_UNCOMPRESSED, out->point, sizeof out->point, NULL) ==
          sizeof out->point);
    BN_clear_free(scalar);
    EC_POINT_free(point);
    EC_GROUP_free(group);
}

EVP_PKEY *p256_import(struct bytes point, const uint8_t *scalar)
{
    if (point.len != P256_POINT_BYTES || point.ptr[0] != UNCOMPRESSED) {
        return NULL;
    }
    OSSL_PARAM_BLD *builder = OSSL_PARAM_BLD_new();
    EVP_PKEY_CTX *ctx = EVP_PKEY_CTX_new_from_name(NULL, "EC", NULL);
    BIGNUM *number = BN_secure_new();
    CHECK(builder != NULL && ctx != NULL && number != NULL);
    CHECK(OSSL_PARAM_BLD_push_utf8_string(builder, OSSL_PKEY_PARAM_GROUP_NAME, "P-256", 0) == 1);
    CHECK(OSSL_PARAM_BLD_push_octet_string(builder, OSSL_PKEY_PARAM_PUB_KEY, point.ptr, point.len) == 1);
    if (scalar != NULL) {
        CHECK(BN_bin2bn(scalar, P256_SCALAR_BYTES, number) != NULL);
        CHECK(OSSL_PARAM_BLD_push_BN(builder, OSSL_PKEY_PARAM_PRIV_KEY, number) == 1);
    }
    OSSL_PARAM *params = OSSL_PARAM_BLD_to_param(builder);
    EVP_PKEY *key = NULL;
    CHECK(params != NULL && EVP_PKEY_fromdata_init(ctx) == 1);
    if (EVP_PKEY_fromdata(ctx, &key, scalar != NULL ? EVP_PKEY_KEYPAIR : EVP_PKEY_PUBLIC_KEY, params) != 1) {
        ERR_clear_error(); /* TLS on this thread reads the same queue */
    }
    OSSL_PARAM_free(params);
    BN_clear_free(number);
    EVP_PKEY_CTX_free(ctx);
    OSSL_PARAM_BLD_free(builder);
    return key;
}

/* OpenSSL signs in DER, and a JWS has the two numbers side by side. */
void es256_sign(EVP_PKEY *key, struct bytes text, uint8_t out[ES256_SIGNATURE_BYTES])
{
    uint8_t der[SIGNATURE_DER_BYTES];
    const uint8_t *at = der;
    size_t len = sizeof der;
    EVP_MD_CTX *ctx = EVP_MD_CTX_new();
    CHECK(ctx != NULL && EVP_DigestSignInit(ctx, NULL, EVP_sha256(), NULL, key) == 1);
    CHECK(EVP_DigestSign(ctx, der, &len, text.ptr, text.len) == 1);
    ECDSA_SIG *signature = d2i_ECDSA_SIG(NULL, &at, (long)len);
    CHECK(signature != NULL);
    CHECK(BN_bn2binpad(ECDSA_SIG_get0_r(signature), out, P256_SCALAR_BYTES) == P256_SCALAR_BYTES);
    CHECK(BN_bn2binpad(ECDSA_SIG_get0_s(signature), out + P256_SCALAR_BYTES, P256_SCALAR_BYTES) == P256_SCALAR_BYTES);
    ECDSA_SIG_free(signature);
    EVP_MD_CTX_free(ctx);
}

bool es256_verify(EVP_PKEY *key, struct bytes text, const uint8_t signature[ES256_SIGNATURE_BYTES])
{
    uint8_t der[SIGNATURE_DER_BYTES], *end = der;
    ECDSA_SIG *pair = ECDSA_SIG_new();
    EVP_MD_CTX *ctx = EVP_MD_CTX_new();
    CHECK(pair != NULL && ctx != NULL);
    CHECK(ECDSA_SIG_set0(pair, BN_bin2bn(signature, P256_SCALAR_BYTES, NULL),
                         BN_bin2bn(signature + P256_SCALAR_BYTES, P256_SCALAR_BYTES, NULL)) == 1);
    bool is_valid = i2d_ECDSA_SIG(pair, &end) > 0 && EVP_DigestVerifyInit(ctx, NULL, EVP_sha256(), NULL, key) == 1 &&
                    EVP_DigestVerify(ctx, der, (size_t)(end - der), text.ptr, text.len) == 1;
    ERR_clear_error();
    EVP_MD_CTX_free(ctx);
    ECDSA_SIG_free(pair);
    return is_valid;
}
