#include "node/codec/formats/old_hash.h"

#include <inttypes.h>
#include <sodium.h>

#include "node/base/text.h"

enum { KEY_BYTES_MIN = 16, KEY_BYTES_MAX = 128 };
enum coding { HEX, BASE64 };

static bool skip(struct bytes *text, const char *prefix)
{
    size_t len = strlen(prefix);
    bool has = bytes_start_with(*text, bytes_str(prefix));
    *text = has ? bytes_of(text->ptr + len, text->len - len) : *text;
    return has;
}

static bool take_number(struct bytes *text, char end, uint64_t most, uint64_t *out)
{
    return text_parse_u64(bytes_cut(text, end), out) && *out >= 1 && *out <= most;
}

/* base64 may have its padding or not. */
static bool decode(struct bytes text, enum coding coding, uint8_t *out, size_t cap, size_t *out_len)
{
    const char *from = (const char *)text.ptr;
    int variant = sodium_base64_VARIANT_ORIGINAL_NO_PADDING;
    return text.len > 0 &&
           (coding == HEX ? sodium_hex2bin(out, cap, from, text.len, NULL, out_len, NULL)
                          : sodium_base642bin(out, cap, from, text.len, "=", out_len, NULL, variant)) == 0;
}

static bool take_key(struct bytes text, enum coding coding, struct old_hash *out)
{
    uint8_t key[KEY_BYTES_MAX];
    size_t len;
    if (!decode(text, coding, key, sizeof key, &len) || len < KEY_BYTES_MIN) {
        return false;
    }
    out->key_len = len < sizeof out->key ? len : sizeof out->key;
    memcpy(out->key, key, out->key_len);
    return true;
}

/* A salt whose characters are its bytes. */
static bool take_salt(struct bytes *text, struct old_hash *out)
{
    struct bytes salt = bytes_cut(text, '$');
    out->has_long_salt = salt.len > sizeof out->salt;
    for (; out->salt_len < salt.len && !out->has_long_salt; out->salt_len++) {
        uint8_t c = salt.ptr[out->salt_len];
        if (c <= ' ' || c > '~') {
            return false;
        }
        out->salt[out->salt_len] = c;
    }
    return salt.len > 0;
}

static bool take_base64_salt(struct bytes *text, struct old_hash *out)
{
    struct bytes salt = bytes_cut(text, '$'), padded = salt;
    out->has_long_salt = bytes_cut(&padded, '=').len * 3 / 4 > sizeof out->salt;
    return out->has_long_salt || decode(salt, BASE64, out->salt, sizeof out->salt, &out->salt_len);
}

static bool take_pbkdf2(struct bytes text, char behind_digest, enum coding coding, struct old_hash *out)
{
    static const char *const digests[] = {"sha1", "sha256", "sha512"};
    struct bytes digest = bytes_cut(&text, behind_digest);
    for (size_t i = 0; i < ARRAY_LEN(digests); i++) {
        out->digest = bytes_is(digest, digests[i]) ? digests[i] : out->digest;
    }
    out->type = OLD_HASH_PBKDF2;
    return out->digest != NULL && skip(&text, out->is_extended ? "i=" : "") &&
           take_number(&text, '$', UINT32_MAX, &out->cost) &&
           (out->is_extended ? take_base64_salt(&text, out) : take_salt(&text, out)) && take_key(text, coding, out);
}

enum { R_MOST = 32, P_MOST = 16 };

/* RFC 7914 section 2 says which N there are. */
static bool has_scrypt_cost(const struct old_hash *hash)
{
    return hash->cost > 1 && (hash->cost & (hash->cost - 1)) == 0 && (hash->r > 1 || hash->cost < 1 << 16);
}

static bool take_scrypt_cost(struct bytes *text, bool named, struct old_hash *out)
{
    char between = named ? ',' : ':';
    out->type = OLD_HASH_SCRYPT;
    return skip(text, named ? "n=" : "") && take_number(text, between, UINT32_MAX, &out->cost) &&
           skip(text, named ? "r=" : "") && take_number(text, between, R_MOST, &out->r) &&
           skip(text, named ? "p=" : "") && take_number(text, '$', P_MOST, &out->p) && has_scrypt_cost(out);
}

static bool take_bcrypt(struct bytes whole, struct old_hash *out)
{
    static const char alphabet[] = "./ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789";
    enum { COST_MIN = 4, SALT_AND_KEY_CHARS = 53 };
    struct bytes text = whole;
    if (whole.len != OLD_HASH_BCRYPT_BYTES || !(skip(&text, "$2a$") || skip(&text, "$2b$") || skip(&text, "$2y$")) ||
        !take_number(&text, '$', UINT32_MAX, &out->cost) || text.len != SALT_AND_KEY_CHARS) {
        return false;
    }
    out->type = OLD_HASH_BCRYPT;
    memcpy(out->bcrypt, whole.ptr, whole.len);
    return out->cost >= COST_MIN && strspn(out->bcrypt + whole.len - text.len, alphabet) == text.len;
}

static bool take_django_scrypt(struct bytes text, struct old_hash *out)
{
    out->type = OLD_HASH_SCRYPT;
    return take_number(&text, '$', UINT32_MAX, &out->cost) && take_salt(&text, out) &&
           take_number(&text, '$', R_MOST, &out->r) && take_number(&text, '$', P_MOST, &out->p) &&
           has_scrypt_cost(out) && take_key(text, BASE64, out);
}

/* libsodium verifies the text, so it must be able to decode it. */
static bool take_argon2(struct bytes text, struct old_hash *out)
{
    enum { LANES_MAX = 255 };
    if (text.len == 0 || strlen("argon2") + text.len >= LIMIT_PHC_BYTES) {
        return false;
    }
    out->type = OLD_HASH_ARGON2;
    memcpy(out->argon2, text.ptr, text.len);
    return (skip(&text, "$argon2id$v=19$m=") || skip(&text, "$argon2i$v=19$m=")) &&
           take_number(&text, ',', UINT32_MAX, &out->cost) && skip(&text, "t=") &&
           take_number(&text, ',', UINT32_MAX, &out->r) && skip(&text, "p=") &&
           take_number(&text, '$', LANES_MAX, &out->p) &&
           crypto_pwhash_str_needs_rehash(out->argon2, 1, crypto_pwhash_MEMLIMIT_MIN) >= 0;
}

static bool take_extended(struct bytes text, struct old_hash *out)
{
    *out = (struct old_hash){.is_extended = true};
    if (skip(&text, "$pbkdf2-")) {
        return take_pbkdf2(text, '$', BASE64, out);
    }
    if (skip(&text, "scrypt$")) {
        return take_django_scrypt(text, out);
    }
    if (skip(&text, "bcrypt$")) {
        return take_bcrypt(text, out);
    }
    if (skip(&text, "bcrypt_sha256$")) {
        bool is_bcrypt = take_bcrypt(text, out);
        out->type = OLD_HASH_BCRYPT_SHA256;
        return is_bcrypt;
    }
    (void)skip(&text, "argon2");
    return take_argon2(text, out);
}

static bool take_basic(struct bytes text, struct old_hash *out)
{
    *out = (struct old_hash){0};
    if (skip(&text, "pbkdf2:")) {
        return take_pbkdf2(text, ':', HEX, out);
    }
    if (skip(&text, "pbkdf2_")) {
        return take_pbkdf2(text, '$', BASE64, out);
    }
    if (skip(&text, "scrypt:")) {
        return take_scrypt_cost(&text, false, out) && take_salt(&text, out) && take_key(text, HEX, out);
    }
    if (skip(&text, "$scrypt$")) {
        return take_scrypt_cost(&text, true, out) && take_base64_salt(&text, out) && take_key(text, BASE64, out);
    }
    return take_bcrypt(text, out);
}

static const char *check_cost(const struct old_hash *hash)
{
    switch (hash->type) {
    case OLD_HASH_PBKDF2:
        return hash->cost <= OLD_HASH_PBKDF2_ROUNDS
                   ? NULL
                   : "The password hash costs too much: PBKDF2 may have 2,000,000 iterations";
    case OLD_HASH_SCRYPT:
        return hash->cost * hash->r <= OLD_HASH_SCRYPT_BLOCKS && hash->cost * hash->r * hash->p <= OLD_HASH_SCRYPT_WORK
                   ? NULL
                   : "The password hash costs too much: scrypt may have N*r up to 2^19, and N*r*p up to 2^20";
    case OLD_HASH_ARGON2:
        return hash->cost <= OLD_HASH_ARGON2_KIB && hash->cost * hash->r <= OLD_HASH_ARGON2_WORK
                   ? NULL
                   : "The password hash costs too much: Argon2 may have 128 MiB, and 512 MiB over all passes";
    default:
        return hash->cost <= OLD_HASH_BCRYPT_COST ? NULL : "The password hash costs too much: bcrypt may have cost 14";
    }
}

const char *old_hash_read(struct bytes text, struct old_hash *out)
{
    if (!take_basic(text, out) && !take_extended(text, out)) {
        return "The password hash is incomplete, or is no supported form of bcrypt, PBKDF2, scrypt or Argon2";
    }
    if (out->has_long_salt) {
        return "The salt of the password hash is too long: PBKDF2 and scrypt may have 32 bytes";
    }
    if (out->type == OLD_HASH_SCRYPT && out->cost * out->r * out->p > OLD_HASH_SCRYPT_BLOCKS) {
        out->is_extended = true;
    }
    return check_cost(out);
}

bool old_hash_parse(struct bytes text, struct old_hash *out)
{
    return old_hash_read(text, out) == NULL && !out->is_extended;
}

void old_hash_format(const struct old_hash *hash, struct buf *out)
{
    struct bytes salt = bytes_of(hash->salt, hash->salt_len);
    switch (hash->type) {
    case OLD_HASH_BCRYPT: buf_add_str(out, hash->bcrypt); return;
    case OLD_HASH_BCRYPT_SHA256: buf_printf(out, "bcrypt_sha256$%s", hash->bcrypt); return;
    case OLD_HASH_ARGON2: buf_printf(out, "argon2%s", hash->argon2); return; /* the prefix tells it from our own */
    case OLD_HASH_PBKDF2:
        if (hash->is_extended) {
            buf_printf(out, "$pbkdf2-%s$i=%" PRIu64 "$", hash->digest, hash->cost);
            text_base64_add(out, salt);
            break;
        }
        buf_printf(out, "pbkdf2_%s$%" PRIu64 "$", hash->digest, hash->cost);
        buf_add_bytes(out, salt);
        break;
    case OLD_HASH_SCRYPT:
        buf_printf(out, "$scrypt$n=%" PRIu64 ",r=%" PRIu64 ",p=%" PRIu64 "$", hash->cost, hash->r, hash->p);
        text_base64_add(out, salt);
        break;
    }
    buf_add_char(out, '$');
    text_base64_add(out, bytes_of(hash->key, hash->key_len));
}
