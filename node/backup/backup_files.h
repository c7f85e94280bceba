/* People's files that the rows name and this node's disk lacks. A node gets the rows first, and fetches the bytes
 * afterwards (node/modules/files/file_rounds.h), so the backup of a node that has just joined would be without them. */
#ifndef BELFRY_BACKUP_FILES_H
#define BELFRY_BACKUP_FILES_H

#include "storage/backup.h"

/* Call this only if the node runs. Waits until it has all files, or has got no further one for some seconds. */
void backup_files_wait(struct state *state, const struct backup_manifest *manifest);
/* For backup_manifest.count_lacking. A part that is damaged counts like one that is missing. request_flush asks the
 * node to commit its deletions. */
enum err backup_files_lacking(struct state *state, struct state_reader *reader, const struct backup_manifest *manifest,
                              void (*request_flush)(const void *ctx), const void *ctx, uint64_t *out) MUST_USE;
/* The size of all files in the folder. */
uint64_t backup_files_bytes(const char *dir);

#endif
