/* Probes the address space with mappings that take no memory. */
#include "storage/map_size.h"

#include <pthread.h>
#include <stdio.h>
#include <sys/mman.h>

#include "node/base/check.h"
#include "node/base/limits.h"

static uint64_t chosen_bytes;
static pthread_once_t chosen_once = PTHREAD_ONCE_INIT;

/* The mappings are separate, because the program itself splits a small address space in two. */
static bool fits(uint64_t bytes, unsigned count)
{
    void *maps[MAP_SIZE_SHARES];
    unsigned made = 0;
    for (; made < count; made++) {
        maps[made] = mmap(NULL, bytes, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
        if (maps[made] == MAP_FAILED) {
            break;
        }
    }
    for (unsigned i = 0; i < made; i++) {
        CHECK(munmap(maps[i], bytes) == 0);
    }
    return made == count;
}

static void choose(void)
{
    for (uint64_t bytes = LIMIT_MAP_BYTES; bytes >= MAP_SIZE_MIN_BYTES; bytes /= 2) {
        if (fits(bytes, bytes == LIMIT_MAP_BYTES ? 1 : MAP_SIZE_SHARES)) {
            chosen_bytes = bytes;
            return;
        }
    }
}

uint64_t map_size_bytes(void)
{
    CHECK(pthread_once(&chosen_once, choose) == 0);
    return chosen_bytes;
}

bool map_size_is_available(char *out_why, size_t cap)
{
    if (map_size_bytes() > 0) {
        return true;
    }
    (void)snprintf(out_why, cap,
                   "the state needs at least %llu GiB of address space, more than this process is allowed: %s",
                   MAP_SIZE_SHARES * MAP_SIZE_MIN_BYTES >> 30, MAP_SIZE_REMEDY);
    return false;
}

uint64_t map_size_quota(uint64_t map_bytes, uint64_t configured_bytes)
{
    uint64_t max_bytes = map_bytes - map_bytes / 8;
    if (map_bytes == LIMIT_MAP_BYTES || (configured_bytes > 0 && configured_bytes < max_bytes)) {
        return configured_bytes;
    }
    return max_bytes;
}
