/* Tries whether a backup can be restored, as an operator would: `belfry restore` into a directory of its own below
 * --data, then `belfry verify` of that directory, which reads all of it as the start of a node does. Then the directory
 * is deleted. Needs at least twice the room of the backup, and does nothing if the disk has less. */
#ifndef BELFRY_BACKUP_DRILL_H
#define BELFRY_BACKUP_DRILL_H

#include "node/backup/backup_process.h"
#include "node/backup/s3_account.h"

struct backup_drill {
    const char *data, *key_file, *file;
    const struct s3_settings *s3;
    uint64_t bytes;         /* of the backup */
    uint64_t reserve_bytes; /* stay free on the disk */
    const char *at, *chain; /* for a chain, whose place is `file`; else NULL */
};

/* Returns whether the backup is good. If not, out_why says more. */
bool backup_drill_run(const struct backup_drill *drill, struct backup_process *process,
                      char out_why[BACKUP_SAID_BYTES]) MUST_USE;
/* Deletes what is left of a drill that the end of the node has interrupted. */
void backup_drill_clean(const char *data);

#endif
