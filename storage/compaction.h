/* Compaction replaces the state file with a densely packed copy. Nobody may write to the state meanwhile.
 *
 * The state file and its checkpoint (DIR/durable) must change together. The steps, each synced before the next:
 *   1. The rows are copied into state/compact/, and the copy is checked as a start checks the state.
 *   2. The copy becomes state/compact.mdb, and its checkpoint is saved as state/compact.durable.
 *   3. compact.mdb is renamed to data.mdb. This is the commit point: compact.durable without compact.mdb overrides
 *      DIR/durable (durable_status), so the directory is consistent after a crash at any step.
 *   4. compact.durable is copied to DIR/durable, and removed.
 */
#ifndef BELFRY_STORAGE_COMPACTION_H
#define BELFRY_STORAGE_COMPACTION_H

#include <stdatomic.h>

#include "storage/state.h"

/* Returns an upper bound of the free space that compaction_prepare needs. */
uint64_t compaction_needed_bytes(const struct state *state);
/* Steps 1 and 2, for the open state of the data directory. Errors: ERR_DISK_FULL, ERR_IO, ERR_CORRUPT (the copy
 * differs); the state is unchanged then, and compaction_recover removes what was written. `bytes_read` counts the
 * progress, up to twice compaction_needed_bytes: the rows, and then their copy. */
enum err compaction_prepare(const char *data, struct state *state, atomic_uint_fast64_t *bytes_read) MUST_USE;
/* Steps 3 and 4. The state must be closed. Errors: ERR_IO, ERR_DISK_FULL. */
enum err compaction_commit(const char *data) MUST_USE;
/* Finishes a compaction that reached its commit point, and discards any other. Call it before the state or its
 * checkpoint is written. Errors: ERR_IO, ERR_DISK_FULL. */
enum err compaction_recover(const char *data) MUST_USE;

#endif
