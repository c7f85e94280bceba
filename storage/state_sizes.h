/* The size of each partition's rows. The full check counts it (state_check.h), and the writer keeps it current. A start
 * that defers the check takes it from the hint (verified_file.h). */
#ifndef BELFRY_STORAGE_STATE_SIZES_H
#define BELFRY_STORAGE_STATE_SIZES_H

#include "storage/state.h"

struct state_size {
    uint64_t live, staged; /* sums of state_row_bytes */
    uint64_t written;      /* bytes of all values that were put into the live slot since the state was opened */
};

/* Estimates what a row takes in the state file after a snapshot install. LMDB splits a full leaf in the middle, so rows
 * that arrive in order leave their leaves half empty. A value that exceeds half a page gets whole pages of its own. */
static inline uint64_t state_row_bytes(size_t stored_key_len, size_t stored_value_len)
{
    const uint64_t page = STATE_META_BYTES, page_header = 16, node_header = 10, page_number = 8;
    uint64_t node = node_header + stored_key_len;
    if (node + stored_value_len <= (page - page_header) / 2) {
        return 2 * (node + stored_value_len);
    }
    return 2 * (node + page_number) + (page_header + stored_value_len + page - 1) / page * page;
}

/* Sets the sizes of all partitions, before the first transaction. */
void state_sizes_init(struct state *state, const struct state_size *sizes);
/* As readers see it. Any thread. */
struct state_size state_size(const struct state *state, unsigned partition);
/* By partition, as of the newest commit: without the overlays, and without `written`. For the thread that writes. */
const struct state_size *state_stored_sizes(const struct state *state);
/* As state_size, but scaled down if all partitions together take less than their estimates: rows at the end of the tree
 * fill their leaves. So a copy is expected to need no more space than the original. */
struct state_size state_copy_size(const struct state *state, unsigned partition);

#endif
