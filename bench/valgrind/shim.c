/* Preloaded by bench/compare, so that the very binary that we ship runs under valgrind. valgrind has no room for the
 * terabyte of addresses that a node reserves for its state, and /proc/self/exe is valgrind's own program. */
#include <dlfcn.h>
#include <spawn.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

static size_t bounded(size_t len)
{
    const size_t most = (size_t)16 << 30;
    return len < most ? len : most;
}

void *mmap(void *at, size_t len, int protection, int flags, int fd, off_t offset)
{
    return (void *)syscall(SYS_mmap, at, bounded(len), protection, flags, fd, offset);
}

int munmap(void *at, size_t len)
{
    return (int)syscall(SYS_munmap, at, bounded(len));
}

int posix_spawn(pid_t *pid, const char *path, const posix_spawn_file_actions_t *actions,
                const posix_spawnattr_t *attributes, char *const argv[], char *const env[])
{
    __typeof__(posix_spawn) *real = (__typeof__(posix_spawn) *)dlsym(RTLD_NEXT, "posix_spawn");
    return real(pid, strcmp(path, "/proc/self/exe") == 0 ? getenv("BELFRY") : path, actions, attributes, argv, env);
}
