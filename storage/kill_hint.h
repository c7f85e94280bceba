/* Keeps DIR/state/verified true while a node runs, so that a start after kill -9 can defer its check
 * (node/data/deferred_check.h).
 *
 * A kill leaves the state file as the run had it. But only a full check counts the partitions' sizes, and a quick one
 * cannot tell whether the free list names a live page. So the hint follows each commit with two writes, which are never
 * synced: before it the sizes that it will leave, and after it the checksums of the meta pages and the free list.
 *
 * Invariant: the file exists only between kill_hint_allow and the first kill_hint_revoke, and has the exact sizes of
 * whichever transaction a kill leaves as the newest. A process has one hint. */
#ifndef BELFRY_STORAGE_KILL_HINT_H
#define BELFRY_STORAGE_KILL_HINT_H

#include "storage/state.h"

struct kill_hint;

/* Attaches a hint to the state, which frees it. Call it after state_sizes_init, and before the writer starts. There is
 * no file until the state has outgrown `checked_first_bytes`. */
struct kill_hint *kill_hint_new(const char *data, struct state *state, uint64_t checked_first_bytes);
/* A full check has passed. Any thread. */
void kill_hint_allow(struct kill_hint *hint);
/* Deletes the file for the rest of this run, if the process has a hint. Any thread, and async-signal-safe. */
void kill_hint_revoke(void);

#endif
