/* Writes the state file's dirty pages to the disk in small batches, ahead of a checkpoint's sync.
 *
 * One sync of many pages would hold up the log's small syncs for as long as it takes. But each batch costs a system
 * call and a wait, so batches are sized by their dirty pages: 256 KiB of the file where all pages are dirty, and many
 * GiB where few are. LMDB's free list tells which pages these are.
 *
 * Durability does not depend on any of this: the sync that follows covers the whole file. */
#ifndef BELFRY_STORAGE_WRITE_BACK_H
#define BELFRY_STORAGE_WRITE_BACK_H

#include "storage/state.h"

/* A batch takes whole chunks of the file until it has the minimum of dirty pages. That is small because each scattered
 * page is a write of its own: at 3,000 writes a second, 16 take 5 ms. What fills no batch is left to the sync. */
enum { WRITE_BACK_CHUNK_PAGES = 64, WRITE_BACK_BATCH_PAGES_MIN = 16 };

/* Writes the pages of all commits after `synced`, or with NULL those of the whole state. Any thread.
 * Errors: ERR_IO, which counts as a failed sync, because the kernel reports a failed write only once. */
enum err state_write_back(struct state *state, const struct state_pin *synced) MUST_USE;

#endif
