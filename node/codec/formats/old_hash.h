/* Passwords as other products have hashed them. They come with imported accounts, and are replaced at the first
 * sign-in. These forms are read:
 *
 *   pbkdf2:sha256:ROUNDS$SALT$HEX          Werkzeug; also sha1 and sha512
 *   pbkdf2_sha256$ROUNDS$SALT$BASE64       Django; the same
 *   scrypt:N:R:P$SALT$HEX                  Werkzeug
 *   $scrypt$n=N,r=R,p=P$BASE64$BASE64      AdonisJS
 *   $2b$COST$…                             bcrypt; also $2a$ and $2y$
 *
 * And from command version 5 on, these extended forms:
 *
 *   $pbkdf2-sha256$i=ROUNDS$BASE64$BASE64  PHC, for Keycloak's binary salts; also sha1 and sha512
 *   $argon2id$v=19$m=KIB,t=T,p=P$…$…       PHC; also argon2i. Django puts `argon2` before it
 *   bcrypt$$2b$…, bcrypt_sha256$$2b$…      Django
 *   scrypt$N$SALT$R$P$BASE64               Django */
#ifndef BELFRY_CODEC_OLD_HASH_H
#define BELFRY_CODEC_OLD_HASH_H

#include "node/base/bytes.h"
#include "node/base/limits.h"

/* A hash that costs more is not read: anybody can have it computed, by trying to sign in. */
enum {
    OLD_HASH_PBKDF2_ROUNDS = 2000000,
    OLD_HASH_BCRYPT_COST = 14,
    OLD_HASH_SCRYPT_BLOCKS = 1 << 19, /* N * R, of 128 bytes each: 64 MiB */
    OLD_HASH_SCRYPT_WORK = 1 << 20,   /* N * R * P. Above OLD_HASH_SCRYPT_BLOCKS the hash counts as extended */
    OLD_HASH_ARGON2_KIB = 128 * 1024,
    OLD_HASH_ARGON2_WORK = 512 * 1024 /* KiB * passes */
};
enum { OLD_HASH_SALT_BYTES = 32, OLD_HASH_KEY_BYTES = 32, OLD_HASH_BCRYPT_BYTES = 60 };

enum old_hash_type { OLD_HASH_PBKDF2, OLD_HASH_SCRYPT, OLD_HASH_BCRYPT, OLD_HASH_BCRYPT_SHA256, OLD_HASH_ARGON2 };
struct old_hash {
    enum old_hash_type type;
    const char *digest;  /* PBKDF2: "sha256" */
    uint64_t cost, r, p; /* PBKDF2: the rounds; scrypt: N; Argon2: KiB, passes, lanes */
    uint8_t salt[OLD_HASH_SALT_BYTES];
    uint8_t key[OLD_HASH_KEY_BYTES]; /* of a longer one the beginning, which is what both functions give for less */
    size_t salt_len, key_len;
    char bcrypt[OLD_HASH_BCRYPT_BYTES + 1]; /* the whole text */
    char argon2[LIMIT_PHC_BYTES];           /* the PHC string */
    bool is_extended;
    bool has_long_salt; /* and so is refused */
};

/* Returns NULL, or a sentence that says why the hash is refused. */
const char *old_hash_read(struct bytes text, struct old_hash *out) MUST_USE;
/* The same without the extended forms, for imports that nodes of every release must understand. */
bool old_hash_parse(struct bytes text, struct old_hash *out) MUST_USE;
/* Appends it in one of these forms, in less than LIMIT_PHC_BYTES. */
void old_hash_format(const struct old_hash *hash, struct buf *out);

#endif
