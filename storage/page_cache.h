/* Asks the kernel which pages of a mapped file are in memory, and loads those that are not. Any thread. */
#ifndef BELFRY_STORAGE_PAGE_CACHE_H
#define BELFRY_STORAGE_PAGE_CACHE_H

#include "node/base/bytes.h"
#include "node/base/err.h"

struct mapped_file {
    int fd;
    const uint8_t *map;
};

enum { PAGE_RUN_BYTES = 4096 };

/* Consecutive pages of PAGE_RUN_BYTES. */
struct page_run {
    uint64_t first, count;
};

/* Whether the kernel answers page_cache_has. A system call filter may forbid the question. */
bool page_cache_is_visible(const struct mapped_file *file);
/* Whether all these pages can be read without the disk; true if the kernel does not say. It never waits for I/O. */
bool page_cache_has(const struct mapped_file *file, struct page_run run);
/* Sorts the runs, and joins those that are adjacent. Returns their new number. */
size_t page_runs_merge(struct page_run *runs, size_t len);
/* Starts reading the runs from the disk, all at once. */
void page_cache_advise(const struct mapped_file *file, const struct page_run *runs, size_t len);
/* Reads the runs from the disk, all at once, and waits until page_cache_has them. Errors: ERR_IO, also beyond the end
 * of the file; ERR_NOT_FOUND if a page still counts as missing, so that loading it again is of no use. */
enum err page_cache_load(const struct mapped_file *file, const struct page_run *runs, size_t len) MUST_USE;

#endif
