#include "node/crypto/password.h"

#include <crypt.h>
#include <openssl/evp.h>
#include <sodium.h>

#include "node/base/text.h"
#include "node/base/wipe.h"
#include "node/codec/formats/old_hash.h"

_Static_assert(LIMIT_PHC_BYTES >= crypto_pwhash_STRBYTES, "a PHC string fits");

enum err password_hash(const struct password_cost *cost, struct bytes password, char phc[LIMIT_PHC_BYTES])
{
    char out[crypto_pwhash_STRBYTES];
    struct buf text = {0};
    text_normalise(password, &text);
    int failed = crypto_pwhash_str_alg(out, (const char *)text.ptr, text.len, cost->passes, cost->memory_bytes,
                                       crypto_pwhash_ALG_ARGON2ID13);
    buf_wipe(&text);
    if (failed != 0) {
        return ERR_OVERLOADED;
    }
    memcpy(phc, out, sizeof out);
    return OK;
}

/* ---- hashes of other products: these took the bytes as they came ---- */

/* It looks at 72 bytes, and cannot look behind a NUL. */
static bool bcrypt_matches(const struct old_hash *hash, struct bytes password)
{
    char text[72 + 1] = {0};
    struct crypt_data data = {0};
    size_t len = password.len < sizeof text ? password.len : sizeof text - 1;
    memcpy(text, password.ptr, len);
    const char *made = strlen(text) == len ? crypt_rn(text, hash->bcrypt, &data, sizeof data) : NULL;
    bool matches = made != NULL && sodium_memcmp(made, hash->bcrypt, OLD_HASH_BCRYPT_BYTES) == 0;
    sodium_memzero(text, sizeof text);
    sodium_memzero(&data, sizeof data);
    return matches;
}

/* Django gives bcrypt the SHA-256 of the password in hexadecimal, so that all of a long password counts. */
static bool bcrypt_sha256_matches(const struct old_hash *hash, struct bytes password)
{
    uint8_t digest[crypto_hash_sha256_BYTES];
    char hex[2 * sizeof digest + 1];
    CHECK(crypto_hash_sha256(digest, password.ptr, password.len) == 0);
    bool matches = bcrypt_matches(hash, bytes_str(sodium_bin2hex(hex, sizeof hex, digest, sizeof digest)));
    sodium_memzero(digest, sizeof digest);
    sodium_memzero(hex, sizeof hex);
    return matches;
}

static bool old_hash_matches(const struct old_hash *hash, struct bytes password)
{
    uint8_t key[OLD_HASH_KEY_BYTES];
    bool made = false;
    switch (hash->type) {
    case OLD_HASH_BCRYPT: return bcrypt_matches(hash, password);
    case OLD_HASH_BCRYPT_SHA256: return bcrypt_sha256_matches(hash, password);
    case OLD_HASH_ARGON2: return crypto_pwhash_str_verify(hash->argon2, (const char *)password.ptr, password.len) == 0;
    case OLD_HASH_PBKDF2:
        made = PKCS5_PBKDF2_HMAC((const char *)password.ptr, (int)password.len, hash->salt, (int)hash->salt_len,
                                 (int)hash->cost, EVP_get_digestbyname(hash->digest), (int)hash->key_len, key) == 1;
        break;
    case OLD_HASH_SCRYPT:
        made = crypto_pwhash_scryptsalsa208sha256_ll(password.ptr, password.len, hash->salt, hash->salt_len, hash->cost,
                                                     (uint32_t)hash->r, (uint32_t)hash->p, key, hash->key_len) == 0;
        break;
    }
    return made && sodium_memcmp(key, hash->key, hash->key_len) == 0;
}

/* ---- any hash ---- */

static bool is_foreign(const char *phc, struct old_hash *out)
{
    return !bytes_start_with(bytes_str(phc), BYTES_LIT("$argon2")) && old_hash_read(bytes_str(phc), out) == NULL;
}

size_t password_imported_memory_bytes(const char *phc)
{
    struct old_hash old;
    if (!is_foreign(phc, &old)) {
        return 0;
    }
    return old.type == OLD_HASH_ARGON2 ? old.cost * 1024 : old.type == OLD_HASH_SCRYPT ? 128 * old.r * old.cost : 0;
}

bool password_verify(const char *phc, struct bytes password)
{
    struct buf text = {0};
    struct old_hash old;
    if (is_foreign(phc, &old)) {
        return password.len > 0 && old_hash_matches(&old, password);
    }
    text_normalise(password, &text);
    bool matches = crypto_pwhash_str_verify(phc, (const char *)text.ptr, text.len) == 0;
    if (!matches && !bytes_eq(buf_bytes(&text), password)) { /* commit 173472af hashed passwords without normalising */
        matches = crypto_pwhash_str_verify(phc, (const char *)password.ptr, password.len) == 0;
    }
    buf_wipe(&text);
    return matches;
}

bool password_needs_rehash(const struct password_cost *cost, const char *phc)
{
    struct old_hash old;
    return is_foreign(phc, &old) || crypto_pwhash_str_needs_rehash(phc, cost->passes, cost->memory_bytes) == 1;
}
