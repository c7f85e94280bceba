/* AES-256-GCM for the frames of a link: nonces, key changes and the calls of OpenSSL. */
#include "cluster/link_gcm.h"

#include <limits.h>
#include <openssl/evp.h>
#include <sodium.h>
#include <stdlib.h>
#include <sys/auxv.h>

#include "node/base/endian.h"
#include "node/base/parts.h"

/* Most frames are heartbeats and other short messages. For those, OpenSSL's five calls cost more than the cipher, so
 * libsodium does them where it can. Both give the same bytes. */
enum { NONCE_BYTES = 12, SMALL_FRAME_BYTES = 1024 };

struct link_gcm {
    EVP_CIPHER_CTX *cipher;
    uint64_t frames, bytes; /* under the present key */
    uint8_t key[LINK_GCM_KEY_SIZE];
    uint8_t nonce[NONCE_BYTES]; /* of the present frame */
    bool has_sodium;
    crypto_aead_aes256gcm_state sodium;
};

bool link_gcm_in_hardware(void)
{
#if defined(__aarch64__) /* libsodium 1.0.18 has no AES-GCM for arm64, and always says no */
    return (getauxval(AT_HWCAP) & (HWCAP_AES | HWCAP_PMULL)) == (HWCAP_AES | HWCAP_PMULL);
#else
    return crypto_aead_aes256gcm_is_available() == 1;
#endif
}

static void expand_key(struct link_gcm *gcm)
{
    CHECK(EVP_CipherInit_ex(gcm->cipher, NULL, NULL, gcm->key, NULL, -1) == 1);
    CHECK(!gcm->has_sodium || crypto_aead_aes256gcm_beforenm(&gcm->sodium, gcm->key) == 0);
}

struct link_gcm *link_gcm_new(const uint8_t key[LINK_GCM_KEY_SIZE], bool encrypts)
{
    struct link_gcm *gcm = mem_zalloc(sizeof *gcm);
    memcpy(gcm->key, key, sizeof gcm->key);
    gcm->cipher = EVP_CIPHER_CTX_new();
    CHECK(gcm->cipher != NULL);
    CHECK(EVP_CipherInit_ex(gcm->cipher, EVP_aes_256_gcm(), NULL, NULL, NULL, encrypts ? 1 : 0) == 1);
    gcm->has_sodium = crypto_aead_aes256gcm_is_available() == 1;
    expand_key(gcm);
    return gcm;
}

void link_gcm_free(struct link_gcm *gcm)
{
    if (gcm != NULL) {
        EVP_CIPHER_CTX_free(gcm->cipher);
        sodium_memzero(gcm, sizeof *gcm);
        free(gcm);
    }
}

static void change_key(struct link_gcm *gcm)
{
    static const char label[] = "belfry.link.gcm.next";
    uint8_t next[LINK_GCM_KEY_SIZE];
    CHECK(crypto_generichash(next, sizeof next, (const uint8_t *)label, sizeof label - 1, gcm->key, sizeof next) == 0);
    memcpy(gcm->key, next, sizeof next);
    sodium_memzero(next, sizeof next);
    expand_key(gcm);
    gcm->frames = 0;
    gcm->bytes = 0;
}

/* Starts the next frame, whose plaintext has this size. */
static void begin_frame(struct link_gcm *gcm, size_t size)
{
    CHECK(size <= INT_MAX);
    if (gcm->frames == LINK_GCM_KEY_FRAMES || gcm->bytes >= LINK_GCM_KEY_BYTES) {
        change_key(gcm);
    }
    put_le(gcm->nonce, 8, gcm->frames);
    gcm->frames++;
    gcm->bytes += size;
}

static bool uses_sodium(const struct link_gcm *gcm, size_t size)
{
    return gcm->has_sodium && size <= SMALL_FRAME_BYTES;
}

static void encrypt_with_sodium(const struct link_gcm *gcm, const uint8_t *head, const struct bytes *pieces,
                                size_t pieces_len, uint8_t *out)
{
    size_t size = 0;
    for (size_t i = 0; i < pieces_len; i++) {
        if (pieces[i].len > 0) {
            memcpy(out + size, pieces[i].ptr, pieces[i].len);
            size += pieces[i].len;
        }
    }
    CHECK(crypto_aead_aes256gcm_encrypt_afternm(out, NULL, out, size, head, LINK_GCM_HEAD_BYTES, NULL, gcm->nonce,
                                                &gcm->sodium) == 0);
}

static void begin_openssl(struct link_gcm *gcm, const uint8_t *head)
{
    int len = 0;
    CHECK(EVP_CipherInit_ex(gcm->cipher, NULL, NULL, NULL, gcm->nonce, -1) == 1);
    CHECK(EVP_CipherUpdate(gcm->cipher, NULL, &len, head, LINK_GCM_HEAD_BYTES) == 1);
}

/* Encrypts or decrypts the next bytes of the frame. */
static void transform(struct link_gcm *gcm, struct bytes in, uint8_t *out)
{
    int len = 0;
    if (in.len > 0) {
        CHECK(EVP_CipherUpdate(gcm->cipher, out, &len, in.ptr, (int)in.len) == 1 && (size_t)len == in.len);
    }
}

void link_gcm_encrypt(struct link_gcm *gcm, const uint8_t head[LINK_GCM_HEAD_BYTES], const struct bytes *pieces,
                      size_t pieces_len, uint8_t *out)
{
    int len = 0;
    size_t size = pieces_size(pieces, pieces_len);
    begin_frame(gcm, size);
    if (uses_sodium(gcm, size)) {
        encrypt_with_sodium(gcm, head, pieces, pieces_len, out);
        return;
    }
    begin_openssl(gcm, head);
    for (size_t i = 0; i < pieces_len; i++) {
        transform(gcm, pieces[i], out);
        out += pieces[i].len;
    }
    CHECK(EVP_CipherFinal_ex(gcm->cipher, out, &len) == 1);
    CHECK(EVP_CIPHER_CTX_ctrl(gcm->cipher, EVP_CTRL_AEAD_GET_TAG, LINK_GCM_TAG_BYTES, out) == 1);
}

static bool decrypt(struct link_gcm *gcm, const uint8_t *head, struct bytes sealed, uint8_t *out)
{
    uint8_t tag[LINK_GCM_TAG_BYTES];
    int len = 0;
    size_t size = sealed.len - sizeof tag;
    begin_frame(gcm, size);
    if (uses_sodium(gcm, size)) {
        return crypto_aead_aes256gcm_decrypt_afternm(out, NULL, NULL, sealed.ptr, sealed.len, head, LINK_GCM_HEAD_BYTES,
                                                     gcm->nonce, &gcm->sodium) == 0;
    }
    memcpy(tag, sealed.ptr + size, sizeof tag);
    begin_openssl(gcm, head);
    transform(gcm, bytes_of(sealed.ptr, size), out);
    CHECK(EVP_CIPHER_CTX_ctrl(gcm->cipher, EVP_CTRL_AEAD_SET_TAG, LINK_GCM_TAG_BYTES, tag) == 1);
    return EVP_CipherFinal_ex(gcm->cipher, out + size, &len) == 1;
}

bool link_gcm_decrypt(struct link_gcm *gcm, const uint8_t head[LINK_GCM_HEAD_BYTES], struct bytes sealed, uint8_t *out)
{
    CHECK(sealed.len >= LINK_GCM_TAG_BYTES);
    if (!decrypt(gcm, head, sealed, out)) {
        sodium_memzero(out, sealed.len - LINK_GCM_TAG_BYTES);
        return false;
    }
    return true;
}
