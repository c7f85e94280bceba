/* The secrets that this node uses, and the signing keys that are sealed with them (node/crypto/seal.h).
 *
 * --secret-file names the secrets. A cluster of one node that was started with neither --secret-file nor --join makes a
 * secret for itself, DIR/secret, and uses it as if it had been given. If there is a --secret-file too, DIR/secret still
 * opens whatever it sealed. With --join and no secret, which is allowed only on loopback, nothing is protected from
 * somebody who copies the disk. The same holds for a restored backup of such a cluster. Secrets in rows that were
 * sealed without a secret always open, and are sealed again once there is one. */
#ifndef BELFRY_SEALED_H
#define BELFRY_SEALED_H

#include "actors/services/secrets.h"
#include "node/core/module.h"
#include "node/crypto/seal.h"

/* The secret that a node made for itself, in its data directory. */
#define SEALED_OWN_SECRET "secret"
/* A link to --secret-file, also there, for `belfry backup`. */
#define SEALED_SECRET_LINK "secret-file"

/* Reads --secret-file. Without that setting out->len is 0. Errors: ERR_NOT_FOUND, ERR_CORRUPT (not a secret),
 * ERR_FORBIDDEN (others may read the file; or an address is not on loopback, and there is no secret). *why says
 * more. */
enum err sealed_read_given(const struct config *config, struct secrets *out, char *why, size_t why_cap) MUST_USE;
/* Reads DIR/secret. Errors: as key_file_read. */
enum err sealed_read_own(const char *data, struct secrets *out) MUST_USE;
/* Writes a sentence for such an error. */
void sealed_explain_own(const char *data, enum err err, char *why, size_t why_cap);
/* Reads the secrets. The node must know its identity before. Errors: those of sealed_read_given,
 * ERR_IO. */
enum err sealed_open(struct node *node, char *why, size_t why_cap) MUST_USE;
/* Seals a secret for its row (actors/services/secrets.h). Any thread, also the two that follow. */
void sealed_seal(const struct node *node, const struct sealed_secret *place, struct bytes secret, struct buf *out);
/* Appends the secret, which the caller must wipe (buf_wipe). Returns false if it cannot be opened. */
bool sealed_open_secret(const struct node *node, const struct sealed_secret *sealed, struct buf *out) MUST_USE;
/* Logs an error for a secret that cannot be opened, with what the operator can do. */
void sealed_log_unopened(const struct node *node, const char *message, const struct sealed_secret *sealed);
/* Appends a signing key in the form of the rows of TABLE_KEYS. Any thread. */
void sealed_seal_key(const struct node *node, struct bytes kid, struct bytes secret, struct buf *out);
/* Adds a row of TABLE_KEYS to the keyring. Skips a key whose secret is gone; it signs and verifies nothing any more.
 * Any thread. Errors: ERR_CORRUPT. */
enum err sealed_add_key(struct node *node, struct bytes packed) MUST_USE;

/* The cluster's secrets, and the keys derived from them. Any thread, after sealed_open. */
const struct secrets *sealed_secrets(const struct node *node);
const struct seals *sealed_seals(const struct node *node);
/* Whether DIR/secret has a secret that --secret-file does not begin with, whose tokens this node therefore accepts. */
bool sealed_has_old_own_secret(const struct node *node);
/* Whether the first secret seals a signing key. Any thread. */
bool sealed_key_is_current(const struct node *node);
/* Whether it seals the newest one, without which a node does not start. Any thread. */
bool sealed_newest_key_is_current(const struct node *node);

extern struct module sealed_module;

#endif
