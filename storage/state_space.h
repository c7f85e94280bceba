/* How the pages of the state file are used. The file does not shrink when rows are deleted: LMDB keeps their pages in
 * a free list and reuses them. Any thread. */
#ifndef BELFRY_STORAGE_STATE_SPACE_H
#define BELFRY_STORAGE_STATE_SPACE_H

#include "storage/reader_table.h"

/* Returns the bytes of the pages that hold the rows of the last commit. Takes constant time. */
uint64_t state_used_bytes(const struct state *state);
/* What the quota leaves for further rows. */
uint64_t state_quota_room(const struct state *state);

/* The open snapshots of all processes, named by the transaction that they show. */
struct state_snapshots {
    uint64_t txns[READER_SLOTS];
    unsigned len;
    uint64_t newest_txn; /* the last commit */
    uint64_t oldest_txn; /* that one, if no snapshot is open */
};
void state_list_snapshots(const struct state *state, struct state_snapshots *out);
/* The reader must be open. */
uint64_t state_reader_txn(const struct state_reader *reader);

/* Pages that the last checkpoint still needs are in none of these. */
struct state_free_pages {
    uint64_t reusable_bytes;  /* in extents that are long enough for the queue's shared rows */
    uint64_t scattered_bytes; /* only smaller rows can reuse them */
    uint64_t retained_bytes;  /* only snapshots before the checkpoint need them */
    uint64_t oldest_txn;      /* of the open snapshots */
};
/* Reads the whole free list. */
struct state_free_pages state_free_pages(struct state *state, uint64_t checkpoint_txn);

#endif
