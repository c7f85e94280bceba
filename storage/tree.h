/* The pages of an LMDB data file, read without LMDB, because LMDB's pages carry no checksum and LMDB believes what
 * they say. This code believes nothing. It reads every page that the newest transaction reaches, with bounds checked,
 * and verifies the page's number, kind, order of keys and place between its parent's keys. No page may be used twice,
 * and the counts must be those of the meta page. Together with the checksums of the rows this finds a flipped bit
 * wherever the bit means anything.
 *
 * The format is that of LMDB 0.9 (mdb.c: struct MDB_page, MDB_node, MDB_db, MDB_meta) with pages of 4096 bytes. */
#ifndef BELFRY_STORAGE_TREE_H
#define BELFRY_STORAGE_TREE_H

#include <stdatomic.h>

#include "node/base/bytes.h"
#include "node/base/err.h"
#include "storage/uncached.h"

enum { TREE_PAGE_BYTES = 4096 };

enum { TREE_THREADS_MAX = 8 };

/* Limits a walk of one thread to a part of the keys, for a file that is being written. `meta` must be that of a pinned
 * snapshot. A part cannot be compared with the tree's counts, so each page's entries must add up to its header. */
struct tree_range {
    struct bytes from;          /* the first key */
    struct uncached_file *file; /* the pages are read from this one */
    void (*did_read)(void *ctx, size_t bytes);
    bool stop; /* a callback sets it to end the walk */
};

struct tree_visit {
    /* Empty, or the meta page to start from instead of the file's own two. */
    struct bytes meta;
    unsigned threads; /* of a sweep: at most TREE_THREADS_MAX; 0 is 1 */
    /* Every row of the main database; in key order, except in a sweep. */
    void (*row)(void *ctx, unsigned thread, struct bytes key, struct bytes value);
    /* Every fault found, one at a time; the walk goes on beside it. */
    void (*fault)(void *ctx, const char *text);
    void *ctx;
    atomic_uint_fast64_t *bytes_read; /* NULL, or a counter of progress */
    struct tree_range *range;         /* NULL: the whole file */
    size_t sweep_bytes;               /* 0: key order. Otherwise file order, with so much memory (tree_sweep.h) */
    /* NULL, or called before each read of a sweep. It may sleep; false cancels the walk. */
    bool (*may_read)(void *ctx);
    /* NULL, or whether to read the pages and values with keys between these two, of which NULL is no bound. */
    bool (*wants)(struct bytes from, struct bytes to);
};

struct tree_stats {
    uint64_t txn, pages, rows, file_bytes;
    uint32_t free_list_crc;
    uint64_t free_list_sum; /* of tree_free_record_crc, so that a writer can keep it current */
};

/* Reads the whole file. OK also when faults were told; ERR_NOT_FOUND, ERR_IO, ERR_SHUTTING_DOWN (cancelled). */
enum err tree_walk(const char *path, const struct tree_visit *visit, struct tree_stats *out) MUST_USE;

/* The checksum of one record of the free list. */
uint32_t tree_free_record_crc(struct bytes key, struct bytes value);

/* The transaction a saved meta page belongs to; false when it is none. */
bool tree_meta_txn(struct bytes meta, uint64_t *out);

#endif
