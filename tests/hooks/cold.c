/* A simulated slow disk under the state, for nodes whose environment has SLOW_DISK=FILE. A page that contains the text
 * "<cold N>", with one letter or digit for N, counts as not in memory until a page with that N has been loaded. Such a
 * load waits for as long as FILE exists. While the file WARM_DISK exists, all pages count as in memory. The loads of
 * a flush neither wait nor count.
 *
 * With COLD_STATE=N instead, every Nth page that a thread asks about counts as not in memory; 0: none. */
#include <pthread.h>
#include <stdlib.h>
#include <unistd.h>

#include "storage/page_cache.h"
#include "storage/tree.h"
#include "tests/hooks/hooks.h"

HOOK(page_cache_has);
HOOK(page_cache_load);

static const char mark[] = "<cold ";
static atomic_bool loaded[UINT8_MAX + 1];

bool hook_thread_is(const char *name)
{
    char own[16] = "";
    (void)pthread_getname_np(pthread_self(), own, sizeof own);
    return strcmp(own, name) == 0;
}

/* NULL: the page has no mark, or is loaded. */
static atomic_bool *cold_mark(const struct mapped_file *file, uint64_t number)
{
    uint8_t page[TREE_PAGE_BYTES];
    if (pread(file->fd, page, sizeof page, (off_t)(number * sizeof page)) != (ssize_t)sizeof page) {
        return NULL;
    }
    const uint8_t *found = memmem(page, sizeof page - 1, mark, sizeof mark - 1);
    atomic_bool *is_loaded = found == NULL ? NULL : &loaded[found[sizeof mark - 1]];
    return is_loaded == NULL || atomic_load(is_loaded) ? NULL : is_loaded;
}

static bool is_nth_page_in(struct page_run run)
{
    static _Thread_local uint64_t asked;
    const char *text = getenv("COLD_STATE");
    uint64_t every = text == NULL ? 0 : strtoull(text, NULL, 10), before = asked;
    asked += run.first == 0 ? run.count : 1; /* the search for a missing page finds one, and a large value can load */
    return every > 0 && asked / every != before / every;
}

bool hooked_page_cache_has(const struct mapped_file *file, struct page_run run)
{
    if (getenv("SLOW_DISK") == NULL) {
        return !is_nth_page_in(run) && real_page_cache_has(file, run);
    }
    const char *warm = getenv("WARM_DISK");
    if (warm != NULL && access(warm, F_OK) == 0) {
        return true;
    }
    for (uint64_t i = 0; i < run.count; i++) {
        if (cold_mark(file, run.first + i) != NULL) {
            return false;
        }
    }
    return true;
}

enum err hooked_page_cache_load(const struct mapped_file *file, const struct page_run *runs, size_t len)
{
    const char *hold = hook_thread_is("state") ? NULL : getenv("SLOW_DISK");
    while (hold != NULL && access(hold, F_OK) == 0) {
        (void)usleep(2000);
    }
    for (size_t i = 0; hold != NULL && i < len; i++) {
        for (uint64_t n = 0; n < runs[i].count; n++) {
            atomic_bool *is_loaded = cold_mark(file, runs[i].first + n);
            if (is_loaded != NULL) {
                atomic_store(is_loaded, true);
            }
        }
    }
    return real_page_cache_load(file, runs, len);
}
