/* How the pages of the state file are used. The file does not shrink when rows are deleted: LMDB keeps their pages in
 * a free list and reuses them. Any thread. */
#ifndef BELFRY_STORAGE_STATE_SPACE_H
#define BELFRY_STORAGE_STATE_SPACE_H

#include "storage/state.h"

/* Returns the bytes of the pages that hold the rows of the last commit. Takes constant time. */
uint64_t state_used_bytes(const struct state *state);
/* Returns the bytes of free pages that the next commit can reuse, up to `limit_bytes`. Pages that a checkpoint, a
 * backup or another reader still needs do not count. Reads the free list until it reaches the limit. */
uint64_t state_reusable_bytes(struct state *state, uint64_t limit_bytes);

#endif
