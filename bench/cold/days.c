/* Lets days pass for `bench/run cold`: preloaded into a node, it adds AHEAD_S seconds to the date and to the boot
 * clock. A node that starts with it finds that it was down for so long. */
#include <dlfcn.h>
#include <stdlib.h>
#include <time.h>

static int (*real_clock_gettime)(clockid_t, struct timespec *);
static long ahead_s;

__attribute__((constructor)) static void begin(void)
{
    const char *text = getenv("AHEAD_S");
    ahead_s = text == NULL ? 0 : strtol(text, NULL, 10);
    *(void **)&real_clock_gettime = dlsym(RTLD_NEXT, "clock_gettime");
}

/* NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name): libc's names are reserved */
int clock_gettime(clockid_t id, struct timespec *ts)
{
    if (real_clock_gettime == NULL) { /* another library's constructor */
        begin();
    }
    const int result = real_clock_gettime(id, ts);
    if (result == 0 && (id == CLOCK_REALTIME || id == CLOCK_BOOTTIME)) {
        ts->tv_sec += ahead_s;
    }
    return result;
}
