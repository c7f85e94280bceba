/* Passwords as PHC strings: Argon2id (RFC 9106), by libsodium. The text is brought into NFKC first, so that the same
 * keys give the same password on all devices. Slow on purpose, and blocks: only for the hashing processes. */
#ifndef BELFRY_CRYPTO_PASSWORD_H
#define BELFRY_CRYPTO_PASSWORD_H

#include "node/base/bytes.h"
#include "node/base/err.h"
#include "node/base/limits.h"

struct password_cost {
    uint64_t passes;
    size_t memory_bytes;
};

/* Errors: ERR_OVERLOADED: there is not enough memory. */
enum err password_hash(const struct password_cost *cost, struct bytes password, char phc[LIMIT_PHC_BYTES]) MUST_USE;
/* phc may be the hash of another product, too (node/codec/formats/old_hash.h). */
bool password_verify(const char *phc, struct bytes password);
/* The memory that verifying an imported hash needs; 0 if that is little, or if the hash is our own. */
size_t password_imported_memory_bytes(const char *phc);
/* Whether the password was hashed with other parameters than these, or by another product. */
bool password_needs_rehash(const struct password_cost *cost, const char *phc);

#endif
