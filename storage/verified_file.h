/* The file DIR/state/verified says that the last run verified the whole state, found no corruption, and stopped
 * gracefully. It lets the next start defer its check (node/data/deferred_check.h).
 *
 * It is only a hint: one that is missing, corrupt or of an unknown version means "check first". It is bound to the
 * state file by a fingerprint, so whatever changes that file need not know about it. Thus releases up to 0.6.0 may
 * ignore it, and the directory needs no new format.
 *
 *   CRC32C of the rest (4) | version 1 (4) | state_fingerprint (6 x 8) | for each partition: live, staged bytes (2 x 8)
 *
 * All numbers are big endian. */
#ifndef BELFRY_STORAGE_VERIFIED_FILE_H
#define BELFRY_STORAGE_VERIFIED_FILE_H

#include "storage/state_sizes.h"

struct state_fingerprint {
    uint64_t txn, file_bytes, inode, modified_ns;
    /* These decide where LMDB writes. A flipped bit in them would destroy intact rows before a deferred check ends. */
    uint64_t meta_pages_crc, free_list_crc;
};

/* Whether the state file of the data directory is larger than that, so that a hint is worth having. */
bool verified_file_is_needed(const char *data, uint64_t memory_bytes);
/* Call it after the state's last commit. Errors: ERR_CORRUPT, ERR_IO, ERR_DISK_FULL. */
enum err verified_file_write(const char *data, const struct state *state, unsigned partitions) MUST_USE;
/* Deletes the file durably, so that it serves one start at most. Returns a malloc'd size for each partition, or NULL
 * if there was no valid hint for the state file as it is now. */
struct state_size *verified_file_take(const char *data, unsigned partitions);

/* `out` must be empty. */
void verified_file_encode(const struct state_fingerprint *fingerprint, const struct state_size *sizes,
                          unsigned partitions, struct buf *out);
/* Returns malloc'd sizes, or NULL unless the content is valid and has this fingerprint. */
struct state_size *verified_file_decode(struct bytes content, const struct state_fingerprint *fingerprint,
                                        unsigned partitions);

#endif
