/* The metadata of a partition as bytes: as its row in the state, in backups, and between nodes.
 *
 *   how many numbers follow (1) | the numbers (8 each) | of each table that has rows, in order: its id (1) | rows (6)
 *
 * All numbers are little endian. A later version may add numbers at the end of the first part. A reader skips numbers
 * that it does not know, and takes missing ones for 0. With 200 tables in use the metadata still fits into a leaf of
 * LMDB.
 *
 * Releases up to 0.8.0 write the first eight numbers of struct state_partition. From 0.9.0 on, struct term_history
 * follows them, without its unused notes. It needs no version gate: it is in no set hash, no reducer reads it, and a
 * release that rewrites the metadata drops all of it, after which the notes begin again. */
#ifndef BELFRY_STORAGE_PARTITION_METADATA_H
#define BELFRY_STORAGE_PARTITION_METADATA_H

#include "storage/state.h"

enum {
    PARTITION_METADATA_NUMBERS = offsetof(struct state_partition, counts) / sizeof(uint64_t),
    PARTITION_METADATA_TABLE_BYTES = 7,
    PARTITION_METADATA_BYTES_MAX = 1815 /* what a peer accepts; enough for all numbers and 200 tables */
};

void partition_metadata_pack(struct buf *out, const struct state_partition *metadata);
/* Errors: ERR_CORRUPT. */
enum err partition_metadata_unpack(struct bytes packed, struct state_partition *out) MUST_USE;

/* The first layout (commit 173472af) stored a struct: applied index and term, the stamp and its index, the set hash,
 * the counts of 64 tables, the installed index. */
enum { FIRST_LAYOUT_TABLES = 64, FIRST_LAYOUT_METADATA_BYTES = 8 * (5 + FIRST_LAYOUT_TABLES + 1) };
enum err partition_metadata_unpack_first_layout(struct bytes packed, struct state_partition *out) MUST_USE;

uint64_t partition_metadata_rows(const struct state_partition *metadata);

#endif
