/* mincore, and reads whose only purpose is to fill the page cache. */
#include "storage/page_cache.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <unistd.h>

#ifndef MADV_POPULATE_READ /* glibc has it from 2.35 on */
#define MADV_POPULATE_READ 22
#endif

enum { PAGE = PAGE_RUN_BYTES, PAGES_A_CALL = 1024 };
enum { ADVICE_PAGES = 32 }; /* Linux cuts longer advice down to the device's read-ahead, by default 128 KiB */

static bool ask(const struct mapped_file *file, uint64_t first, size_t count, unsigned char *out)
{
    return mincore((void *)(uintptr_t)(file->map + first * PAGE), count * PAGE, out) == 0;
}

bool page_cache_is_visible(const struct mapped_file *file)
{
    unsigned char answer;
    return ask(file, 0, 1, &answer) || errno == EAGAIN;
}

bool page_cache_has(const struct mapped_file *file, struct page_run run)
{
    unsigned char answers[PAGES_A_CALL], all = 1;
    for (uint64_t done = 0; done < run.count && all != 0; done += PAGES_A_CALL) {
        size_t count = run.count - done < PAGES_A_CALL ? (size_t)(run.count - done) : PAGES_A_CALL;
        if (!ask(file, run.first + done, count, answers)) {
            return true;
        }
        for (size_t i = 0; i < count; i++) {
            all &= answers[i];
        }
    }
    return all != 0;
}

/* Not through the map, where a bad sector is a SIGBUS. */
static enum err await_page(int fd, uint64_t page)
{
    uint8_t byte;
    ssize_t got;
    do {
        got = pread(fd, &byte, 1, (off_t)(page * PAGE));
    } while (got < 0 && errno == EINTR);
    return got == 1 ? OK : ERR_IO;
}

/* ZFS reads into a cache of its own, and only a fault through the map puts a page into the page cache. Linux before
 * 5.14 cannot populate. There the pages are touched, which is safe because they have just been read. */
static enum err map_run(const struct mapped_file *file, struct page_run run)
{
    const uint8_t *start = file->map + run.first * PAGE;
    int result;
    do {
        result = madvise((void *)(uintptr_t)start, run.count * PAGE, MADV_POPULATE_READ);
    } while (result != 0 && errno == EINTR);
    if (result != 0 && errno != EINVAL) {
        return ERR_IO;
    }
    for (uint64_t n = 0; result != 0 && n < run.count; n++) {
        (void)*(const volatile uint8_t *)(start + n * PAGE);
    }
    return page_cache_has(file, run) ? OK : ERR_NOT_FOUND;
}

static int compare_runs(const void *a, const void *b)
{
    const struct page_run *left = a, *right = b;
    return (left->first > right->first) - (left->first < right->first);
}

size_t page_runs_merge(struct page_run *runs, size_t len)
{
    size_t merged = 0;
    qsort(runs, len, sizeof *runs, compare_runs);
    for (size_t i = 0; i < len; i++) {
        if (merged > 0 && runs[merged - 1].first + runs[merged - 1].count == runs[i].first) {
            runs[merged - 1].count += runs[i].count;
        } else {
            runs[merged++] = runs[i];
        }
    }
    return merged;
}

void page_cache_advise(const struct mapped_file *file, const struct page_run *runs, size_t len)
{
    for (size_t i = 0; i < len; i++) {
        for (uint64_t done = 0; done < runs[i].count; done += ADVICE_PAGES) {
            (void)posix_fadvise(file->fd, (off_t)((runs[i].first + done) * PAGE),
                                (off_t)(MIN(runs[i].count - done, ADVICE_PAGES) * PAGE), POSIX_FADV_WILLNEED);
        }
    }
}

enum err page_cache_load(const struct mapped_file *file, const struct page_run *runs, size_t len)
{
    page_cache_advise(file, runs, len);
    for (size_t i = 0; i < len; i++) {
        for (uint64_t n = 0; n < runs[i].count; n++) {
            TRY(await_page(file->fd, runs[i].first + n));
        }
        TRY(page_cache_has(file, runs[i]) ? OK : map_run(file, runs[i]));
    }
    return OK;
}
