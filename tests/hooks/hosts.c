/* Models of machines that the tests cannot run on. Each is turned on by a variable of the environment.
 *
 * HUNG_SHARE=DIR   While the file DIR.hung exists, stat and access wait for paths in DIR, as on a hard NFS mount.
 * CORES=N          The machine has so many cores.
 * OWN_FILE_CACHE   As on ZFS, reads and advice add no page to the page cache: only a fault through the map does.
 * BLIND_MINCORE    No page ever counts as in memory.
 * EVICTED=FILE     The same while that file exists.
 * NO_EVICTION      Every page counts as in memory, unless one of the three above says otherwise.
 * OLD_MADVISE      MADV_POPULATE_READ and MADV_REMOVE fail, as before Linux 5.14 and under gVisor. */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/base/cpu_limit.h"
#include "tests/hooks/hooks.h"

HOOK(stat);
HOOK(access);
HOOK(cpu_limit);
HOOK(mincore);
HOOK(posix_fadvise);
HOOK(madvise);

static void wait_for_share(const char *path)
{
    const char *share = getenv("HUNG_SHARE");
    char flag[PATH_MAX];
    if (share == NULL || strncmp(path, share, strlen(share)) != 0) {
        return;
    }
    (void)snprintf(flag, sizeof flag, "%s.hung", share);
    while (real_access(flag, F_OK) == 0) {
        (void)usleep(10000);
    }
}

int hooked_stat(const char *restrict path, struct stat *restrict out)
{
    wait_for_share(path);
    return real_stat(path, out);
}

int hooked_access(const char *path, int mode)
{
    wait_for_share(path);
    return real_access(path, mode);
}

unsigned hooked_cpu_limit(void)
{
    const char *cores = getenv("CORES");
    return cores == NULL ? real_cpu_limit() : (unsigned)strtoul(cores, NULL, 10);
}

/* Bit 63 of a page's entry in pagemap says that this process has it mapped. */
static void find_mapped(uintptr_t first, size_t count, unsigned char *out)
{
    int fd = open("/proc/self/pagemap", O_RDONLY | O_CLOEXEC);
    for (size_t i = 0; i < count; i++) {
        uint64_t entry;
        CHECK(pread(fd, &entry, sizeof entry, (off_t)((first + i) * sizeof entry)) == (ssize_t)sizeof entry);
        out[i] = (unsigned char)(entry >> 63);
    }
    (void)close(fd);
}

int hooked_mincore(void *start, size_t len, unsigned char *out)
{
    size_t page = (size_t)sysconf(_SC_PAGESIZE), count = (len + page - 1) / page;
    const char *evicted = getenv("EVICTED");
    if (getenv("BLIND_MINCORE") != NULL || (evicted != NULL && real_access(evicted, F_OK) == 0)) {
        memset(out, 0, count);
    } else if (getenv("OWN_FILE_CACHE") != NULL) {
        find_mapped((uintptr_t)start / page, count, out);
    } else if (getenv("NO_EVICTION") != NULL) {
        memset(out, 1, count);
    } else {
        return real_mincore(start, len, out);
    }
    return 0;
}

int hooked_posix_fadvise(int fd, off_t offset, off_t len, int advice)
{
    return getenv("OWN_FILE_CACHE") != NULL ? 0 : real_posix_fadvise(fd, offset, len, advice);
}

int hooked_madvise(void *start, size_t len, int advice)
{
    if (getenv("OLD_MADVISE") != NULL && (advice == MADV_POPULATE_READ || advice == MADV_REMOVE)) {
        errno = EINVAL;
        return -1;
    }
    return real_madvise(start, len, advice);
}
