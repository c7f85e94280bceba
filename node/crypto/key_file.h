/* A file with a secret of 32 bytes, as 64 hexadecimal digits: the key of backups, or the cluster's secret. Both may
 * have several lines, so that an operator can replace a secret (docs/operations/cluster-secret.md). */
#ifndef BELFRY_CRYPTO_KEY_FILE_H
#define BELFRY_CRYPTO_KEY_FILE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "node/base/err.h"
#include "node/base/secrets.h"

enum { KEY_FILE_BYTES = SECRET_BYTES };

/* Creates a file with a new secret from the system's random numbers. Only its owner may read it. Errors: ERR_CONFLICT
 * (the file exists), ERR_IO. */
enum err key_file_create(const char *path);
/* Creates such a file with the given secrets. */
enum err key_file_write(const char *path, const struct secrets *secrets);
/* Reads one secret. Only the file's owner may be able to read the file; if that is root, its group may too, because
 * services get their secrets that way. Errors: ERR_NOT_FOUND, ERR_IO, ERR_CORRUPT (not 64 hexadecimal digits),
 * ERR_FORBIDDEN (others may read the file). */
enum err key_file_read(const char *path, uint8_t *out);
/* Reads a password (text_file_secret) from a file that belongs to its owner in the same way. Errors: as key_file_read;
 * ERR_CORRUPT (there is no password, or it has no room in `out`). */
enum err key_file_read_password(const char *path, char *out, size_t out_cap);
/* The same, and `why` gets the reason for an error. On success it is empty, or a warning. */
enum err key_file_read_password_why(const char *path, char *out, size_t out_cap, char *why, size_t why_cap);
/* Reads all the text of such a file. The caller wipes `out`, also after an error. */
struct buf;
enum err key_file_read_text(const char *path, struct buf *out, char *why, size_t why_cap);
/* Whether nobody else may read a file with a secret: the rule of key_file_read. */
struct stat;
bool key_file_is_private(const struct stat *st);
/* Writes a sentence for an error with a key file: what is wrong with the file, and what to do. */
void key_file_explain(const char *path, enum err err, char *out, size_t out_cap);
/* Reads 1 to SECRETS_MAX secrets, one on each line; white space and blank lines are skipped. Errors: as
 * key_file_read. */
enum err key_file_read_secrets(const char *path, struct secrets *out);
/* The same for a file in a directory that may be shared with a group, as Kubernetes does with a volume (fsGroup). If
 * the file's group may write the directory, it is trusted with the file too. */
enum err key_file_read_shared_secrets(const char *path, const char *dir, struct secrets *out);

#endif
