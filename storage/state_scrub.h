/* Verifies the state while it is written, in slices of the key space that each have a snapshot of their own.
 *
 * A slice reads the pages without LMDB (tree.h), which would crash on some corrupt ones, and past the page cache. It
 * verifies the tree's structure and each row's checksum. It compares row counts and set hash with the metadata of each
 * partition that lies within the slice; those of different snapshots cannot be compared. Likewise it finds a page that
 * is used twice only if it meets both uses. Any thread. */
#ifndef BELFRY_STORAGE_STATE_SCRUB_H
#define BELFRY_STORAGE_STATE_SCRUB_H

#include "storage/state.h"

enum { SCRUB_KEY_BYTES = 511, SCRUB_FAULT_BYTES = 200 };

/* A stored key; all zeros: the start of the state. */
struct scrub_key {
    size_t len;
    uint8_t bytes[SCRUB_KEY_BYTES];
};

struct state_slice {
    /* The first row to verify. After a slice without a fault: the first row of the next slice. */
    struct scrub_key from;
    /* Called after each read; it may sleep. */
    void (*did_read)(void *ctx, size_t bytes);
    /* Called before each row but the first; true ends the slice there. The snapshot keeps LMDB from reusing pages, so a
     * slice should be short. */
    bool (*should_end)(void *ctx, bool at_partition_start);
    void *ctx;
    /* Results: */
    bool is_last;                  /* it has reached the end of the state */
    char fault[SCRUB_FAULT_BYTES]; /* the first one, which ends the slice; "": none */
    int fault_partition;           /* -1: the fault is in the tree */
};

/* OK also after a fault. Errors: ERR_OVERLOADED (try again), ERR_NOT_FOUND, ERR_IO. */
enum err state_scrub_slice(struct state *state, struct state_slice *slice) MUST_USE;
/* Pins the newest commit, with only its meta page, for a check of all of it (state_check.h). Unlike state_pin, it works
 * beside the writer. Errors: ERR_OVERLOADED (try again), ERR_IO. */
enum err state_scrub_pin(struct state *state, struct state_pin **out) MUST_USE;

#endif
