/* Saves requests in a walk of the tree that bypasses the page cache, and so gets no read-ahead. When the walk needs a
 * leaf or a large value, the same request reads those of its next siblings that are adjacent to it in the file. No
 * other page is read. The walk's snapshot keeps the siblings from changing until it gets to them. */
#ifndef BELFRY_STORAGE_SIBLING_PAGES_H
#define BELFRY_STORAGE_SIBLING_PAGES_H

#include "storage/uncached.h"

struct sibling_pages;

/* Release it with free(). */
struct sibling_pages *sibling_pages_new(struct uncached_file *file, void (*did_read)(void *ctx, size_t bytes),
                                        void *ctx);
/* Returns `count` pages from `first` on, to which the page `parent` refers. They last until the next call. NULL: the
 * caller reads them itself, because they are too many or cannot be read. */
const uint8_t *sibling_pages_get(struct sibling_pages *siblings, const uint8_t *parent, uint64_t first, uint64_t count);

#endif
