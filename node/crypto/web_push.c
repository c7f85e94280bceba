/* Web Push's encryption and signature, on OpenSSL's primitives. */
#include "node/crypto/web_push.h"

#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/kdf.h>
#include <openssl/param_build.h>
#include <sodium.h>

#include "node/base/endian.h"
#include "node/base/json_out.h"
#include "node/base/text.h"

enum { UNCOMPRESSED = 4, SCALAR_BYTES = 32, SIGNATURE_DER_BYTES = 72 };
enum { RECORD_BYTES = 4096, CONTENT_KEY_BYTES = 16, NONCE_BYTES = 12, TAG_BYTES = 16, LAST_RECORD = 2 };

/* ---- keys ---- */

/* OpenSSL checks that the point is on the curve. `scalar` may be NULL. Returns NULL if the key is invalid. */
static EVP_PKEY *import_key(struct bytes point, const uint8_t *scalar)
{
    if (point.len != WEB_PUSH_PUBLIC_BYTES || point.ptr[0] != UNCOMPRESSED) {
        return NULL;
    }
    OSSL_PARAM_BLD *builder = OSSL_PARAM_BLD_new();
    EVP_PKEY_CTX *ctx = EVP_PKEY_CTX_new_from_name(NULL, "EC", NULL);
    BIGNUM *number = BN_secure_new();
    CHECK(builder != NULL && ctx != NULL && number != NULL);
    CHECK(OSSL_PARAM_BLD_push_utf8_string(builder, OSSL_PKEY_PARAM_GROUP_NAME, "P-256", 0) == 1);
    CHECK(OSSL_PARAM_BLD_push_octet_string(builder, OSSL_PKEY_PARAM_PUB_KEY, point.ptr, point.len) == 1);
    if (scalar != NULL) {
        CHECK(BN_bin2bn(scalar, WEB_PUSH_PRIVATE_BYTES, number) != NULL);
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

static EVP_PKEY *import_pair(const struct web_push_key *key)
{
    return import_key(bytes_of(key->public_key, sizeof key->public_key), key->private_key);
}

void web_push_key_generate(struct web_push_key *out)
{
    EVP_PKEY *key = EVP_PKEY_Q_keygen(NULL, NULL, "EC", "P-256");
    BIGNUM *scalar = NULL;
    size_t len = 0;
    CHECK(key != NULL && EVP_PKEY_get_bn_param(key, OSSL_PKEY_PARAM_PRIV_KEY, &scalar) == 1);
    CHECK(BN_bn2binpad(scalar, out->private_key, sizeof out->private_key) == sizeof out->private_key);
    CHECK(EVP_PKEY_get_octet_string_param(key, OSSL_PKEY_PARAM_ENCODED_PUBLIC_KEY, out->public_key,
                                          sizeof out->public_key, &len) == 1);
    CHECK(len == sizeof out->public_key);
    BN_clear_free(scalar);
    EVP_PKEY_free(key);
}

bool web_push_is_public_key(struct bytes point)
{
    EVP_PKEY *key = import_key(point, NULL);
    bool valid = key != NULL;
    EVP_PKEY_free(key);
    return valid;
}

/* ---- encryption ---- */

static bool agree(const struct web_push_key *own, struct bytes peer_point, uint8_t out[SCALAR_BYTES])
{
    EVP_PKEY *key = import_pair(own), *peer = import_key(peer_point, NULL);
    EVP_PKEY_CTX *ctx = key == NULL || peer == NULL ? NULL : EVP_PKEY_CTX_new(key, NULL);
    size_t len = SCALAR_BYTES;
    bool agreed = ctx != NULL && EVP_PKEY_derive_init(ctx) == 1 && EVP_PKEY_derive_set_peer(ctx, peer) == 1 &&
                  EVP_PKEY_derive(ctx, out, &len) == 1 && len == SCALAR_BYTES;
    ERR_clear_error();
    EVP_PKEY_CTX_free(ctx);
    EVP_PKEY_free(peer);
    EVP_PKEY_free(key);
    return agreed;
}

static void hkdf(struct bytes salt, const uint8_t key[SCALAR_BYTES], struct bytes info, uint8_t *out, size_t len)
{
    EVP_PKEY_CTX *ctx = EVP_PKEY_CTX_new_id(EVP_PKEY_HKDF, NULL);
    CHECK(ctx != NULL && EVP_PKEY_derive_init(ctx) == 1 && EVP_PKEY_CTX_set_hkdf_md(ctx, EVP_sha256()) == 1);
    CHECK(EVP_PKEY_CTX_set1_hkdf_salt(ctx, salt.ptr, (int)salt.len) == 1);
    CHECK(EVP_PKEY_CTX_set1_hkdf_key(ctx, key, SCALAR_BYTES) == 1);
    CHECK(EVP_PKEY_CTX_add1_hkdf_info(ctx, info.ptr, (int)info.len) == 1);
    CHECK(EVP_PKEY_derive(ctx, out, &len) == 1);
    EVP_PKEY_CTX_free(ctx);
}

/* The values of RFC 8291, section 3.4. */
struct secrets_of_message {
    uint8_t ecdh[SCALAR_BYTES], ikm[SCALAR_BYTES], content_key[CONTENT_KEY_BYTES], nonce[NONCE_BYTES];
};

static void add_record(struct buf *out, const struct secrets_of_message *secrets, struct bytes plaintext)
{
    size_t start = out->len;
    buf_add_bytes(out, plaintext);
    buf_add_char(out, LAST_RECORD);
    uint8_t *tag = buf_room(out, TAG_BYTES), *record = out->ptr + start;
    EVP_CIPHER_CTX *ctx = EVP_CIPHER_CTX_new();
    int len;
    CHECK(ctx != NULL && EVP_EncryptInit_ex(ctx, EVP_aes_128_gcm(), NULL, secrets->content_key, secrets->nonce) == 1);
    CHECK(EVP_EncryptUpdate(ctx, record, &len, record, (int)(out->len - start)) == 1);
    CHECK(EVP_EncryptFinal_ex(ctx, tag, &len) == 1);
    CHECK(EVP_CIPHER_CTX_ctrl(ctx, EVP_CTRL_GCM_GET_TAG, TAG_BYTES, tag) == 1);
    out->len += TAG_BYTES;
    EVP_CIPHER_CTX_free(ctx);
}

bool web_push_encrypt_with(const struct web_push_receiver *to, const struct web_push_key *ephemeral,
                           const uint8_t salt[WEB_PUSH_SALT_BYTES], struct bytes plaintext, struct buf *out)
{
    struct secrets_of_message secrets;
    struct bytes salt_bytes = bytes_of(salt, WEB_PUSH_SALT_BYTES);
    struct buf info = {0};
    if (plaintext.len > WEB_PUSH_PLAINTEXT_BYTES || to->auth.len != WEB_PUSH_AUTH_BYTES ||
        !agree(ephemeral, to->public_key, secrets.ecdh)) {
        return false;
    }
    buf_add_lit(&info, "WebPush: info\0");
    buf_add_bytes(&info, to->public_key);
    buf_add(&info, ephemeral->public_key, sizeof ephemeral->public_key);
    hkdf(to->auth, secrets.ecdh, buf_bytes(&info), secrets.ikm, sizeof secrets.ikm);
    hkdf(salt_bytes, secrets.ikm, BYTES_LIT("Content-Encoding: aes128gcm\0"), secrets.content_key, CONTENT_KEY_BYTES);
    hkdf(salt_bytes, secrets.ikm, BYTES_LIT("Content-Encoding: nonce\0"), secrets.nonce, NONCE_BYTES);
    buf_add_bytes(out, salt_bytes); /* the header: RFC 8188, section 2.1 */
    buf_add_be(out, 4, RECORD_BYTES);
    buf_add_char(out, WEB_PUSH_PUBLIC_BYTES);
    buf_add(out, ephemeral->public_key, sizeof ephemeral->public_key);
    add_record(out, &secrets, plaintext);
    sodium_memzero(&secrets, sizeof secrets);
    buf_free(&info);
    return true;
}

bool web_push_encrypt(const struct web_push_receiver *to, struct bytes plaintext, struct buf *out)
{
    struct web_push_key ephemeral;
    uint8_t salt[WEB_PUSH_SALT_BYTES];
    web_push_key_generate(&ephemeral);
    randombytes_buf(salt, sizeof salt);
    bool encrypted = web_push_encrypt_with(to, &ephemeral, salt, plaintext, out);
    sodium_memzero(&ephemeral, sizeof ephemeral);
    return encrypted;
}

/* ---- VAPID ---- */

/* ES256: OpenSSL signs in DER, and a JWS has the two numbers side by side (RFC 7518, section 3.4). */
static void sign(EVP_PKEY *key, struct bytes text, uint8_t out[2 * SCALAR_BYTES])
{
    uint8_t der[SIGNATURE_DER_BYTES];
    const uint8_t *at = der;
    size_t len = sizeof der;
    EVP_MD_CTX *ctx = EVP_MD_CTX_new();
    CHECK(ctx != NULL && EVP_DigestSignInit(ctx, NULL, EVP_sha256(), NULL, key) == 1);
    CHECK(EVP_DigestSign(ctx, der, &len, text.ptr, text.len) == 1);
    ECDSA_SIG *signature = d2i_ECDSA_SIG(NULL, &at, (long)len);
    CHECK(signature != NULL);
    CHECK(BN_bn2binpad(ECDSA_SIG_get0_r(signature), out, SCALAR_BYTES) == SCALAR_BYTES);
    CHECK(BN_bn2binpad(ECDSA_SIG_get0_s(signature), out + SCALAR_BYTES, SCALAR_BYTES) == SCALAR_BYTES);
    ECDSA_SIG_free(signature);
    EVP_MD_CTX_free(ctx);
}

bool vapid_authorization_add(struct buf *out, const struct web_push_key *key, const struct vapid_claims *claims)
{
    EVP_PKEY *signer = import_pair(key);
    uint8_t signature[2 * SCALAR_BYTES];
    struct buf json = {0};
    if (signer == NULL) {
        return false;
    }
    json_out_open(&json, NULL, '{');
    json_out_text(&json, "aud", claims->audience);
    json_out_int(&json, "exp", claims->expires_s);
    if (claims->subject.len > 0) {
        json_out_text(&json, "sub", claims->subject);
    }
    buf_add_char(&json, '}');
    buf_add_lit(out, "vapid t=");
    size_t token = out->len;
    text_base64url_add(out, BYTES_LIT("{\"typ\":\"JWT\",\"alg\":\"ES256\"}"));
    buf_add_char(out, '.');
    text_base64url_add(out, buf_bytes(&json));
    sign(signer, bytes_of(out->ptr + token, out->len - token), signature);
    buf_add_char(out, '.');
    text_base64url_add(out, bytes_of(signature, sizeof signature));
    buf_add_lit(out, ", k=");
    text_base64url_add(out, bytes_of(key->public_key, sizeof key->public_key));
    buf_free(&json);
    EVP_PKEY_free(signer);
    return true;
}
