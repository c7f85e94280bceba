/* Seals secrets that the cluster must be able to read back. They are encrypted with a key that is made from the secret
 * file, so a disk, a log or an install does not show them.
 *
 * A kind that keeps such a secret does this: a procedure, which knows the secret in clear, has it sealed before it
 * sends the command. The row holds the result of seal(). Reducers, logs, replicas and backups carry those bytes and
 * need no key. The code that uses the secret opens the row's field at that moment, and never in a reducer. If a value
 * cannot be opened, it is not lost: it was sealed with a secret that this node was not given. Then say so, and change
 * nothing.
 *
 * A sealed value names its secret. When that secret is no longer the first of its file, seals_is_current() is false;
 * then it is sealed again (actors/rotation/rotation.md). Any thread. */
#ifndef BELFRY_CRYPTO_SEAL_H
#define BELFRY_CRYPTO_SEAL_H

#include "node/base/bytes.h"
#include "node/base/err.h"
#include "node/base/secrets.h"

/* The place for which a value is sealed. It cannot be opened for another place. */
struct seal_place {
    const char *purpose; /* which field of the row, e.g. "signing key" */
    uint8_t table;
    struct bytes key; /* the key of that row */
};

enum { SEAL_ID_BYTES = 8, SEAL_BYTES = 1 + SEAL_ID_BYTES + 24 + 16 /* what sealing adds to the length */ };
/* Names a secret, without telling anything about it. */
struct seal_id {
    uint8_t b[SEAL_ID_BYTES];
};

struct seals;
/* The first secret of `use` seals. All secrets of both lists open. If `use` is empty, values are sealed with a key that
 * everybody can find in belfry's source. */
struct seals *seals_new(const struct secrets *use, const struct secrets *also);
void seals_free(struct seals *seals);

/* Appends the sealed value. */
void seals_seal(const struct seals *seals, const struct seal_place *place, struct bytes secret, struct buf *out);
/* The same, but equal inputs give equal bytes: for replicas that each seal a value by themselves. */
void seals_seal_deterministic(const struct seals *seals, const struct seal_place *place, struct bytes secret,
                              struct buf *out);
/* Appends the secret. Errors: ERR_FORBIDDEN (sealed with a secret that this node does not have), ERR_CORRUPT (changed,
 * or sealed for another place). */
enum err seals_open(const struct seals *seals, const struct seal_place *place, struct bytes sealed,
                    struct buf *out) MUST_USE;

/* Names the secret with which the value was sealed. All 0: this is not a sealed value. */
struct seal_id seals_id(struct bytes sealed);
struct seal_id seals_current(const struct seals *seals);
enum { SEALS_MAX = 2 * SECRETS_MAX };
/* Writes the ids of all secrets, each once, the current one first. Returns the number of bytes. */
size_t seals_ids(const struct seals *seals, uint8_t out[SEALS_MAX * SEAL_ID_BYTES]);
bool seals_is_current(const struct seals *seals, struct bytes sealed);

enum { SEAL_DERIVED_BYTES = 24 };
/* Makes a key of `from`: a hash that is keyed with the n-th secret, the first being 0. Whoever has the secret makes the
 * same key again. Returns false if there is no n-th one. */
bool seals_derive(const struct seals *seals, unsigned n, struct bytes from, uint8_t out[SEAL_DERIVED_BYTES]) MUST_USE;

#endif
