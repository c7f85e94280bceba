/* The file DIR/state/applied says how far each partition was applied, while LMDB lacks some of that.
 *
 * The log does not say which of its entries are committed. Without this file, an offline command or a node without a
 * quorum could not replay what a killed node had in its overlays. It is only a hint, and is never synced: an index and
 * a term that were once committed stay so, and a reader looks for them in the log. So a missing, old or torn file is
 * harmless.
 *
 * A log that has lost its end looks whole by itself, and LMDB may be too old to show the loss. So the file also names
 * an applied entry that the log had synced.
 *
 *   CRC32C of the rest (4) | version 1 (4) | LMDB transaction (8) | for each partition: an applied_position (5 x 8)
 *
 * All numbers are big endian. A file of an unknown version counts as missing. Releases up to 0.5.0 ignore the file, so
 * it needs no new format of the directory. */
#ifndef BELFRY_STORAGE_APPLIED_FILE_H
#define BELFRY_STORAGE_APPLIED_FILE_H

#include "storage/disk.h"

#define APPLIED_FILE "state/applied"

struct applied_position {
    uint64_t index, term;
    uint64_t flushed_index, flushed_term; /* as of the transaction */
    uint64_t synced_index;
};

enum err applied_file_write(const char *data, uint64_t txn, const struct applied_position *positions,
                            unsigned partitions) MUST_USE;
void applied_file_remove(const char *data);
/* Returns a malloc'd position for each partition. They are all zero if there is no valid file. */
struct applied_position *applied_file_read(const char *data, unsigned partitions, uint64_t *out_txn);

#endif
