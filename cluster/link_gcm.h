/* Encrypts one direction of a link with AES-256-GCM (libsodium for small frames, OpenSSL for large ones).
 *
 * A frame is: length (4) | kind (1) | ciphertext | tag (16). Length and kind are the additional data. The nonce is the
 * frame's number under the present key (little endian) and is not sent, so a frame decrypts only in its own place.
 * After LINK_GCM_KEY_FRAMES frames, or after the frame that reaches LINK_GCM_KEY_BYTES, both sides derive the next key
 * from the present one (BLAKE2b). That is far below GCM's limits (RFC 8446, section 5.5). */
#ifndef BELFRY_CLUSTER_LINK_GCM_H
#define BELFRY_CLUSTER_LINK_GCM_H

#include "node/base/bytes.h"
#include "node/base/err.h"

enum {
    LINK_GCM_KEY_SIZE = 32,
    LINK_GCM_HEAD_BYTES = 5, /* length and kind */
    LINK_GCM_TAG_BYTES = 16,
    LINK_GCM_KEY_FRAMES = 4096,
    LINK_GCM_KEY_BYTES = 64 << 20
};

/* Whether this processor has instructions for AES-GCM. Call sodium_init first. */
bool link_gcm_in_hardware(void);

/* A key must serve only one direction of one link. */
struct link_gcm *link_gcm_new(const uint8_t key[LINK_GCM_KEY_SIZE], bool encrypts);
void link_gcm_free(struct link_gcm *gcm); /* wipes the key; takes NULL */

/* Writes the ciphertext of the joined pieces, and the tag. */
void link_gcm_encrypt(struct link_gcm *gcm, const uint8_t head[LINK_GCM_HEAD_BYTES], const struct bytes *pieces,
                      size_t pieces_len, uint8_t *out);
/* sealed is the ciphertext and the tag; out may be sealed.ptr. False: it is not authentic, and out is wiped. */
bool link_gcm_decrypt(struct link_gcm *gcm, const uint8_t head[LINK_GCM_HEAD_BYTES], struct bytes sealed,
                      uint8_t *out) MUST_USE;

#endif
