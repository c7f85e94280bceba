/* Checks whether the state file is whole. It reads the file without LMDB (tree.h) and verifies the checksum of every
 * row. For the live slots it also compares the number of rows in each table, and the set hash, with the partition's
 * metadata; of a stage it looks at the checksums only. Nobody may write to the file meanwhile, unless `meta` is
 * that of a pinned snapshot. The check changes nothing. It reads in file order, unless it hands rows on. */
#ifndef BELFRY_STORAGE_STATE_CHECK_H
#define BELFRY_STORAGE_STATE_CHECK_H

#include "storage/state_sizes.h"
#include "storage/tree.h"

enum { STATE_CHECK_MEMORY_SHARE = 3 }; /* a process that does nothing else gives the check a third of its memory */

struct state_check {
    const char *dir; /* of data.mdb */
    unsigned partitions;
    struct bytes meta;    /* empty, or the meta page of a durable point: the state as of then */
    bool is_first_layout; /* written by commit 173472af */
    /* Every fault; partition -1: of the file as a whole, LMDB must not open it. */
    void (*fault)(void *ctx, int partition, const char *text);
    /* NULL, or every row of a live slot that is good, bookkeeping excluded. */
    void (*row)(void *ctx, unsigned partition, uint8_t table, struct bytes key, struct bytes value);
    void *ctx;
    atomic_uint_fast64_t *bytes_read; /* NULL, or a counter of progress */
    size_t memory_bytes;              /* for sorting the reads; 0: the share of memory_limit() */
    /* NULL, or called before each read, and then only one thread reads. It may sleep; false cancels the check. */
    bool (*may_read)(void *ctx);
    /* Verifies only the meta pages, the free list, partition 0 and the metadata rows, and counts no sizes. */
    bool is_quick;
    /* Found: */
    struct state_partition *books; /* the bookkeeping rows; zero where there is none. The caller's memory */
    struct tree_stats stats;
    struct state_size *sizes; /* by partition, unless it is NULL. The caller's memory */
};

/* OK also when faults were told. Errors: ERR_NOT_FOUND, ERR_IO, ERR_SHUTTING_DOWN (cancelled). */
enum err state_check_run(struct state_check *check) MUST_USE;

#endif
