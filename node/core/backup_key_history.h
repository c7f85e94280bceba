/* Decides whether a rotation has given the new cluster secret to whoever stole the old one.
 *
 * Each backup contains the secrets, and each node has the backup key. So the key must be replaced before a secret is
 * added. Even then one key encrypts both secrets, and the backups cannot show the difference: only the order can.
 * Invariant: an added secret is exposed, unless the key was replaced in the day before, and after the previous
 * addition. */
#ifndef BELFRY_CORE_BACKUP_KEY_HISTORY_H
#define BELFRY_CORE_BACKUP_KEY_HISTORY_H

#include "node/base/secrets.h"
#include "node/codec/field.h"

/* It holds only digests. */
struct backup_key_history {
    struct fieldset set;
    struct bytes keys;             /* those that have encrypted, the present one last */
    int64_t replaced_ms;           /* the date when the present key came; 0 after a secret was added, or if unknown */
    struct bytes secrets, exposed; /* all that were seen, and those that are exposed */
};
extern const struct field backup_key_history_fields[];

/* Adds what the key file and the secret file have now. Returns whether one of these secrets is exposed. */
bool backup_key_history_observe(struct backup_key_history *history, const uint8_t *key, const struct secrets *secrets,
                                int64_t wall_ms, struct arena *arena);

#endif
