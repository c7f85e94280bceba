/* Stands in for the kernel's page cache under a state: an evicted page is unreadable until the test brings it in, and a
 * read that touches it first counts as a fault. For one thread at a time. */
#ifndef BELFRY_TESTS_EVICTED_PAGES_H
#define BELFRY_TESTS_EVICTED_PAGES_H

#include <signal.h>
#include <sys/mman.h>

#include "storage/state_inner.h"

enum { EVICTED_PAGES_MAX = 8192 };

static struct {
    uint8_t *map;
    bool pages[EVICTED_PAGES_MAX];
    volatile size_t faults;
} evicted;

/* Returns whether it was evicted. */
static inline bool evicted_bring_in(uint64_t page)
{
    bool was_evicted = evicted.pages[page];
    evicted.pages[page] = false;
    CHECK(mprotect(evicted.map + page * PAGE_RUN_BYTES, PAGE_RUN_BYTES, PROT_READ) == 0);
    return was_evicted;
}

static inline void evicted_on_fault(int number, siginfo_t *info, void *context)
{
    size_t page = ((uintptr_t)info->si_addr - (uintptr_t)evicted.map) / PAGE_RUN_BYTES;
    (void)number;
    (void)context;
    CHECK(page < EVICTED_PAGES_MAX && evicted_bring_in(page));
    evicted.faults++;
}

static inline bool evicted_none_of(struct page_run run)
{
    return memchr(evicted.pages + run.first, true, run.count) == NULL;
}

/* Call it for each new state. */
static inline void evicted_reset(const struct state *state)
{
    memset(evicted.pages, 0, sizeof evicted.pages);
    evicted.map = (uint8_t *)(uintptr_t)state_map_file(state).map;
    evicted.faults = 0;
}

static inline void evicted_evict(struct page_run run)
{
    struct sigaction action = {.sa_sigaction = evicted_on_fault, .sa_flags = SA_SIGINFO};
    CHECK(sigaction(SIGSEGV, &action, NULL) == 0);
    CHECK(mprotect(evicted.map + run.first * PAGE_RUN_BYTES, run.count * PAGE_RUN_BYTES, PROT_NONE) == 0);
    memset(evicted.pages + run.first, true, run.count);
}

/* All but the meta pages. */
static inline void evicted_evict_all(struct state *state)
{
    evicted_evict((struct page_run){2, state_file_bytes(state) / PAGE_RUN_BYTES - 2});
    evicted.faults = 0;
}

#endif
