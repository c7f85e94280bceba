/* Verifies a large state while the node serves, so that a restart does not wait until all of it is read.
 *
 * A running node already reads pages from the disk that were verified long ago, and neither a graceful restart nor a
 * kill adds a risk to that. So the start makes only the quick check (storage/state_check.h), and a thread then makes
 * the full one, on a snapshot that is pinned before the workers run.
 *
 * Invariant: a start defers only if the run directly before it completed a full check, found no corruption, and then
 * stopped gracefully, or was killed in this boot of the machine. Only such a run leaves a hint
 * (storage/verified_file.h). Each start deletes it before LMDB opens the file, and so do a finding and a fatal signal.
 * So a page that crashes LMDB does so once: the next start checks first, and finds it. */
#ifndef BELFRY_DEFERRED_CHECK_H
#define BELFRY_DEFERRED_CHECK_H

#include "node/core/module.h"
#include "storage/state_scrub.h"
#include "storage/state_sizes.h"

/* Consumes the hint. Returns the partitions' malloc'd sizes if this start may defer its check, or else NULL. */
struct state_size *deferred_check_take_hint(const struct node *node);
/* Prepares the hint for a start after a kill. Call it once the state has its sizes, before anything is written. */
void deferred_check_follow_commits(struct node *node);
/* Leaves a hint for the next start, if this run has earned one. Call it at the end of a graceful stop. */
void deferred_check_leave_hint(const struct node *node);
/* Returns true once, after the first finding, which is in node->damage by then. The scrub acts on it. */
bool deferred_check_take_finding(struct node *node, char out_text[SCRUB_FAULT_BYTES], int *out_partition);

#endif
