/* Loads the pages that a flush will change, before its transaction begins.
 *
 * A reducer has read each of those leaves, but seconds ago, and the kernel may have evicted it since. LMDB would read
 * them again one at a time, while no entry is applied. So the state writer first follows each row of the overlays down
 * the tree, as far as the pages are in memory, and requests those that are not. It does so in steps, and applies
 * entries between them. A loaded page may lead to further ones, so there are up to FLUSH_PAGES_ROUNDS such walks.
 * Entries wait for each walk. So if one has stopped short of only a few rows, the next follows only those. If it has
 * missed many, memory is short, and the next follows all rows again, because their pages may have gone meanwhile.
 *
 * A walk takes over half as long as the flush, and is of no use if the missing pages are elsewhere. So an eighth of the
 * rows is followed first. If those miss no page, the flush begins, and LMDB reads the few that they have passed over:
 * 40 missing pages go unnoticed less than once in 200 times.
 *
 * This only fills the page cache. LMDB still does every read, so no result depends on it. For the state writer. */
#ifndef BELFRY_STORAGE_FLUSH_PAGES_H
#define BELFRY_STORAGE_FLUSH_PAGES_H

#include "storage/page_cache.h"
#include "storage/state.h"

enum { FLUSH_PAGES_ROUNDS = 4 };

/* All zero at first. */
struct flush_pages {
    struct buf missing;       /* of struct page_run, from the last walk: at most three for each row */
    size_t requested, loaded; /* of these */
    struct buf unreached;     /* the rows that it did not reach: copies of their keys, since the overlays change */
    bool has_missed_few;      /* the last walk over all rows, */
    struct buf walked;        /* and its partitions (uint16_t): others may have become due since */
    unsigned rounds;
    uint64_t total; /* pages that were requested for all flushes */
};

/* Returns true if the partitions' flush can begin. Otherwise it has requested up to `in_flight` pages, and waited
 * for one of them: call it again. */
bool flush_pages_step(struct flush_pages *pages, const struct state *state, const uint16_t *partitions, size_t len,
                      size_t in_flight);
/* Forgets the walks, for the next flush. */
void flush_pages_reset(struct flush_pages *pages);

#endif
