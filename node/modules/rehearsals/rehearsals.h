/* Prefetches for the state writer by speculative execution (docs/internals/reads.md#rehearsals).
 *
 * The state writer applies one command after the other, so its page faults wait for each other. While it takes faults,
 * the job pool also runs each waiting command against a snapshot, and discards its writes and its outcome. Such a
 * rehearsal reads nearly the pages that the command will need, and several run concurrently.
 *
 * A rehearsal only fills the page cache: nothing waits for it or reads its result, and any may be left out. Its
 * snapshot lacks the entries that wait before it, so a crash in it proves nothing about the entry. It ends rehearsals
 * instead. */
#ifndef BELFRY_REHEARSALS_H
#define BELFRY_REHEARSALS_H

#include "node/core/module.h"

/* On a worker, before the state writer gets this list of struct apply_batch. */
void rehearsals_submit(struct node *node, const struct list *batches);
/* On the state writer, after it has applied entries. */
void rehearsals_count_faults(struct node *node);

#endif
