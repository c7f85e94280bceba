/* Keeps a reader of the state from waiting for the disk. Before each read, the guard follows the path that LMDB is
 * about to take through its tree, and asks the kernel whether each page is in memory. If one is not, the read is a
 * miss: it returns ERR_NOT_FOUND, and the caller discards its result, has the pages loaded, and reads again.
 *
 * The guard only predicts; LMDB still does every read. So a wrong prediction costs a page fault or a needless load,
 * never a wrong row. One thread uses a guard. */
#ifndef BELFRY_STORAGE_PAGE_GUARD_H
#define BELFRY_STORAGE_PAGE_GUARD_H

#include "storage/page_cache.h"
#include "storage/state.h"

enum { PAGE_GUARD_MISSES = 256 /* runs of pages that are recorded; the next attempt finds further ones */ };

struct page_guard;

/* `reader` has an open snapshot. Returns NULL while the state has no row. */
struct page_guard *page_guard_new(struct state_reader *reader);
void page_guard_free(struct page_guard *guard);
const struct mapped_file *page_guard_file(const struct page_guard *guard);
/* Pages that were seen in memory count as there until this call. */
void page_guard_forget(struct page_guard *guard);

/* Starts guarding, with no misses. `attempts`: how many earlier ones have missed (rows_often_miss). A reader that keeps
 * missing is a scan, so the neighbours of a missed page then count as missed too, twice as many with each attempt. */
void page_guard_begin(struct page_guard *guard, unsigned attempts);
/* Wraps the result of state_reader_rows. The wrapper lasts until the next call for its partition. */
struct rows *page_guard_rows(struct page_guard *guard, struct rows *rows);
/* Returns the number of runs that were missed since page_guard_begin. `out` may be NULL. */
size_t page_guard_misses(const struct page_guard *guard, const struct page_run **out);
/* Drops the misses. The wrappers now pass every read on. */
void page_guard_end(struct page_guard *guard);

#endif
