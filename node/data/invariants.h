/* Runs the kinds' `check` functions on the state of a stopped node: `belfry verify --invariants`. */
#ifndef BELFRY_INVARIANTS_H
#define BELFRY_INVARIANTS_H

#include "node/base/bytes.h"
#include "node/base/check.h"
#include "node/base/err.h"

/* Appends a line to `broken` for each kind and partition whose rows break an invariant, and for each row that disagrees
 * with another partition. `last_entries` has the index at which each partition's log ends. The state file must be
 * intact. Returns an error only if it cannot be read. */
enum err invariants_check(const char *data, unsigned partitions, const uint64_t *last_entries,
                          struct buf *broken) MUST_USE;

#endif
