/* The file DIR/state/verified says that the last run verified the whole state, and found no corruption. It lets
 * the next start defer its check (node/data/deferred_check.h).
 *
 * It is only a hint: one that is missing, corrupt or of an unknown version means "check first". It is bound to the
 * state file by a fingerprint, so whatever changes that file need not know about it. Thus releases up to 0.6.0 may
 * ignore it, and the directory needs no new format.
 *
 * A graceful stop writes version 1, which survives a reboot:
 *
 *   CRC32C of the rest (4) | version 1 (4) | state_fingerprint (6 x 8) | for each partition: live, staged bytes (2 x 8)
 *
 * A running node keeps version 2 (kill_hint.h). Releases 0.7.0 and 0.8.0 delete it at their start, as a corrupt one.
 *
 *   CRC32C of the rest (4) | version 2 (4) | run_fingerprint (6 x 8), whose time is all ones during a commit |
 *   the sizes as above | the sizes after that commit
 *
 * All numbers are big endian. */
#ifndef BELFRY_STORAGE_VERIFIED_FILE_H
#define BELFRY_STORAGE_VERIFIED_FILE_H

#include "storage/state_sizes.h"

#define VERIFIED_FILE "state/verified"

struct state_fingerprint {
    uint64_t txn, file_bytes, inode, modified_ns;
    /* These decide where LMDB writes. A flipped bit in them would destroy intact rows before a deferred check ends. */
    uint64_t meta_pages_crc, free_list_crc;
};

struct run_fingerprint {
    uint64_t boot_crc, inode, txn, meta_pages_crc, free_list_sum;
    uint64_t modified_ns; /* it shows that another program has written to the file */
};

/* Whether the state file of the data directory is larger than that, so that a hint is worth having. */
bool verified_file_is_needed(const char *data, uint64_t memory_bytes);
/* Call it after the state's last commit. Errors: ERR_CORRUPT, ERR_IO, ERR_DISK_FULL. */
enum err verified_file_write(const char *data, const struct state *state, unsigned partitions) MUST_USE;
/* Deletes the file durably, so that it serves one start at most. Returns a malloc'd size for each partition, or NULL
 * if there was no valid hint for the state file as it is now. */
struct state_size *verified_file_take(const char *data, unsigned partitions);
/* For a command that changes the directory, or has found corruption in it. Errors: ERR_IO. */
enum err verified_file_remove(const char *data);

/* Names this boot of the machine, and the directory's device. Errors: ERR_IO. */
enum err verified_file_boot_crc(const char *data, uint64_t *out) MUST_USE;
/* Sets `inode`, `modified_ns` and `meta_pages_crc` from an open state file. Errors: ERR_IO. */
enum err verified_file_identify(int fd, struct run_fingerprint *out) MUST_USE;

/* `out` must be empty. */
void verified_file_encode(const struct state_fingerprint *fingerprint, const struct state_size *sizes,
                          unsigned partitions, struct buf *out);
/* Returns malloc'd sizes, or NULL unless the content is valid and has this fingerprint. */
struct state_size *verified_file_decode(struct bytes content, const struct state_fingerprint *fingerprint,
                                        unsigned partitions);
/* The same for version 2. `next_sizes` is NULL unless a commit is under way; the hint is then valid after it too. */
void verified_file_encode_run(const struct run_fingerprint *fingerprint, const struct state_size *sizes,
                              const struct state_size *next_sizes, unsigned partitions, struct buf *out);
struct state_size *verified_file_decode_run(struct bytes content, const struct run_fingerprint *fingerprint,
                                            unsigned partitions);

#endif
