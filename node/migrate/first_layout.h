/* Converts the rows of the first layout (commit 173472af) into a new state.
 *
 * Table numbers and keys are the same today. Some values have grown, and some indexes are new. The converted rows of a
 * partition depend on its old rows alone, so replicas that were equal are equal afterwards. */
#ifndef BELFRY_MIGRATE_FIRST_LAYOUT_H
#define BELFRY_MIGRATE_FIRST_LAYOUT_H

#include "node/base/secrets.h"
#include "storage/state.h"

struct first_layout {
    struct state *state;    /* empty at first, with an open transaction; the conversion commits and begins others */
    struct secrets secrets; /* result: opens the signing keys, which the first layout stored in clear */
    uint64_t rows;          /* result: old rows converted */
    char why[160];          /* after ERR_CORRUPT: which row could not be converted */
};

/* Converts one row. The rows of a partition must come in order of table and key, because later ones refer to earlier
 * ones. Errors: ERR_CORRUPT, ERR_DISK_FULL, ERR_IO. */
enum err first_layout_add_row(struct first_layout *conversion, unsigned partition, uint8_t table, struct bytes key,
                              struct bytes value) MUST_USE;

/* Takes over the Raft positions from the old metadata, checks the invariants of every kind, and commits.
 * `stopped_ms` is the last time at which the old node is known to have run; the cluster's time resumes there.
 * Errors: as above. */
enum err first_layout_finish(struct first_layout *conversion, const struct state_partition *old, unsigned partitions,
                             int64_t stopped_ms) MUST_USE;

#endif
