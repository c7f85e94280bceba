#include "node/crypto/password.h"

#include <sodium.h>

#include "node/base/text.h"
#include "node/base/wipe.h"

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

bool password_verify(const char *phc, struct bytes password)
{
    struct buf text = {0};
    text_normalise(password, &text);
    bool matches = crypto_pwhash_str_verify(phc, (const char *)text.ptr, text.len) == 0;
    buf_wipe(&text);
    return matches;
}

bool password_needs_rehash(const struct password_cost *cost, const char *phc)
{
    return crypto_pwhash_str_needs_rehash(phc, cost->passes, cost->memory_bytes) == 1;
}
