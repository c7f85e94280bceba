/* A dropped partition: this node has given up its rows, because other nodes hold them.
 *
 * What remains is a tombstone: metadata that names a committed entry, as after an install, and no row. A real state has
 * at least its configuration row. So a start recovers from an interrupted drop as from an interrupted install, and the
 * replica's term, vote and applied index never fall. */
#ifndef BELFRY_STORAGE_STATE_DROP_H
#define BELFRY_STORAGE_STATE_DROP_H

#include "storage/state.h"

enum { STATE_DROP_VERSION = 2 }; /* the command version of a tombstone: an older binary stops before it */

struct state_partition state_tombstone(uint64_t index, uint64_t term);
bool state_is_tombstone(const struct state_partition *metadata);

/* ---- on the writing thread ---- */

/* Replaces the rows with a tombstone; they are the stage then, to be erased. Errors: ERR_CORRUPT if the stage was not
 * empty. */
enum err state_drop(struct state *state, unsigned partition, uint64_t index, uint64_t term) MUST_USE;
/* As state_stage_clear. *out_freed: the bytes of the pages that this has freed. */
enum err state_drop_erase(struct state *state, unsigned partition, size_t limit, uint64_t *out_freed,
                          bool *out_done) MUST_USE;
/* Whether the stage has rows. Also before that thread starts. */
bool state_has_staged_rows(const struct state *state, unsigned partition);

#endif
