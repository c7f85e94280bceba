/* A sealed value: version (1) | id of the secret (8) | nonce (24) | ciphertext and tag. The cipher is
 * XChaCha20-Poly1305, whose nonces are long enough to be random. Its additional data is version and id, the purpose
 * with its NUL, the table, and the row's key. */
#include "node/crypto/seal.h"

#include <sodium.h>
#include <stdlib.h>

enum {
    VERSION = 1,
    HEAD_BYTES = 1 + SEAL_ID_BYTES,
    NONCE_BYTES = crypto_aead_xchacha20poly1305_ietf_NPUBBYTES,
    TAG_BYTES = crypto_aead_xchacha20poly1305_ietf_ABYTES,
    KEY_BYTES = crypto_aead_xchacha20poly1305_ietf_KEYBYTES
};
_Static_assert((int)SEAL_BYTES == HEAD_BYTES + NONCE_BYTES + TAG_BYTES, "as the header says");

struct seals {
    unsigned len;
    struct {
        struct seal_id id;
        uint8_t key[KEY_BYTES], derives[KEY_BYTES];
    } list[SEALS_MAX]; /* the first one seals */
};

/* BLAKE2b of a label, with the secret as its key. Neither of the derived values tells anything about the other, or
 * about the secret. */
static void derive(const char *label, const uint8_t *secret, uint8_t *out, size_t len)
{
    uint8_t full[KEY_BYTES];
    CHECK(crypto_generichash(full, sizeof full, (const uint8_t *)label, strlen(label), secret,
                             secret == NULL ? 0 : SECRET_BYTES) == 0);
    memcpy(out, full, len);
    sodium_memzero(full, sizeof full);
}

static void add(struct seals *seals, const uint8_t *secret)
{
    CHECK(seals->len < SEALS_MAX);
    derive("belfry.seal.id", secret, seals->list[seals->len].id.b, SEAL_ID_BYTES);
    derive("belfry.seal.key", secret, seals->list[seals->len].key, KEY_BYTES);
    derive("belfry.seal.derives", secret, seals->list[seals->len].derives, KEY_BYTES);
    seals->len++;
}

struct seals *seals_new(const struct secrets *use, const struct secrets *also)
{
    struct seals *seals = mem_zalloc(sizeof *seals);
    for (unsigned i = 0; i < use->len; i++) {
        add(seals, use->list[i]);
    }
    if (use->len == 0) {
        add(seals, NULL);
    }
    for (unsigned i = 0; i < also->len && seals->len < SEALS_MAX; i++) {
        add(seals, also->list[i]);
    }
    return seals;
}

void seals_free(struct seals *seals)
{
    if (seals != NULL) {
        sodium_memzero(seals, sizeof *seals);
        free(seals);
    }
}

bool seals_derive(const struct seals *seals, unsigned n, struct bytes from, uint8_t out[SEAL_DERIVED_BYTES])
{
    bool there = n < seals->len;
    CHECK(!there || crypto_generichash(out, SEAL_DERIVED_BYTES, from.ptr, from.len, seals->list[n].derives,
                                       sizeof seals->list[n].derives) == 0);
    return there;
}

static void add_place(struct buf *out, const uint8_t *head, const struct seal_place *place)
{
    buf_add(out, head, HEAD_BYTES);
    buf_add(out, place->purpose, strlen(place->purpose) + 1);
    buf_add_char(out, (char)place->table);
    buf_add_bytes(out, place->key);
}

static void seal(const struct seals *seals, const struct seal_place *place, struct bytes secret, bool deterministic,
                 struct buf *out)
{
    struct buf more = {0};
    uint8_t *to = buf_room(out, secret.len + SEAL_BYTES), *nonce = to + HEAD_BYTES;
    to[0] = VERSION;
    memcpy(to + 1, seals->list[0].id.b, SEAL_ID_BYTES);
    add_place(&more, to, place);
    if (deterministic) { /* a synthetic nonce: a keyed hash of the place and the secret */
        crypto_generichash_state hash;
        CHECK(crypto_generichash_init(&hash, seals->list[0].key, KEY_BYTES, NONCE_BYTES) == 0);
        CHECK(crypto_generichash_update(&hash, more.ptr, more.len) == 0);
        CHECK(crypto_generichash_update(&hash, secret.ptr, secret.len) == 0);
        CHECK(crypto_generichash_final(&hash, nonce, NONCE_BYTES) == 0);
    } else {
        randombytes_buf(nonce, NONCE_BYTES);
    }
    CHECK(crypto_aead_xchacha20poly1305_ietf_encrypt(nonce + NONCE_BYTES, NULL, secret.ptr, secret.len, more.ptr,
                                                     more.len, NULL, nonce, seals->list[0].key) == 0);
    out->len += secret.len + SEAL_BYTES;
    buf_free(&more);
}

void seals_seal(const struct seals *seals, const struct seal_place *place, struct bytes secret, struct buf *out)
{
    seal(seals, place, secret, false, out);
}

void seals_seal_deterministic(const struct seals *seals, const struct seal_place *place, struct bytes secret,
                              struct buf *out)
{
    seal(seals, place, secret, true, out);
}

struct seal_id seals_id(struct bytes sealed)
{
    struct seal_id id = {0};
    if (sealed.len >= SEAL_BYTES && sealed.ptr[0] == VERSION) {
        memcpy(id.b, sealed.ptr + 1, SEAL_ID_BYTES);
    }
    return id;
}

struct seal_id seals_current(const struct seals *seals)
{
    return seals->list[0].id;
}

size_t seals_ids(const struct seals *seals, uint8_t out[SEALS_MAX * SEAL_ID_BYTES])
{
    size_t len = 0;
    for (unsigned i = 0; i < seals->len; i++) {
        if (memmem(out, len, seals->list[i].id.b, SEAL_ID_BYTES) == NULL) {
            memcpy(out + len, seals->list[i].id.b, SEAL_ID_BYTES);
            len += SEAL_ID_BYTES;
        }
    }
    return len;
}

bool seals_is_current(const struct seals *seals, struct bytes sealed)
{
    struct seal_id id = seals_id(sealed);
    return memcmp(id.b, seals->list[0].id.b, SEAL_ID_BYTES) == 0;
}

enum err seals_open(const struct seals *seals, const struct seal_place *place, struct bytes sealed, struct buf *out)
{
    struct seal_id id = seals_id(sealed);
    const uint8_t *key = NULL;
    struct buf more = {0};
    if (sealed.len < SEAL_BYTES || sealed.ptr[0] != VERSION) {
        return ERR_CORRUPT;
    }
    for (unsigned i = 0; i < seals->len && key == NULL; i++) {
        key = memcmp(id.b, seals->list[i].id.b, SEAL_ID_BYTES) == 0 ? seals->list[i].key : NULL;
    }
    if (key == NULL) {
        return ERR_FORBIDDEN;
    }
    const uint8_t *nonce = sealed.ptr + HEAD_BYTES;
    size_t len = sealed.len - SEAL_BYTES;
    add_place(&more, sealed.ptr, place);
    int rc = crypto_aead_xchacha20poly1305_ietf_decrypt(buf_room(out, len), NULL, NULL, nonce + NONCE_BYTES,
                                                        len + TAG_BYTES, more.ptr, more.len, nonce, key);
    out->len += rc == 0 ? len : 0;
    buf_free(&more);
    return rc == 0 ? OK : ERR_CORRUPT;
}
