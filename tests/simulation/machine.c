/* Replaces what a process can learn about its machine: clocks, entropy, size and load. */
#include <ifaddrs.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <sys/resource.h>
#include <sys/time.h>
#include <unistd.h>

#include "tests/simulation/io.h"

enum { CORES = 2, MEMORY_PAGES = 1 << 20, OPEN_FILES_MAX = 1 << 20, CLOCK_READ_NS = 100, UPTIME_AT_BOOT_S = 30 };
enum { FREE_READS_MAX = 10000 };

static uint64_t entropy;
static int process_with_free_reads;

static bool is_simulated(void)
{
    return this_thread != 0 || is_helper;
}

EXPORT void simulation_set_power(int machine, bool is_on)
{
    if (machine >= LOOPBACK_MACHINE) {
        die("too many machines");
    }
    world->machines[machine].is_off = !is_on;
    if (is_on) {
        world->machines[machine].boots++;
        world->machines[machine].boot_ns = world->now_ns;
        world->machines[machine].drift_ppm = random_below(200);
        network_resume();
    }
}

/* ---- clocks ---- */

EXPORT void simulation_set_clock(int machine, int64_t offset_ns)
{
    world->machines[machine].wall_offset_ns = offset_ns;
}

static int64_t read_clock(bool is_wall)
{
    const struct machine *machine = &world->machines[this_machine];
    int64_t up_ns = world->now_ns - machine->boot_ns;
    up_ns += up_ns * machine->drift_ppm / 1000000;
    return up_ns +
           (is_wall ? START_DATE_S * SECOND + machine->boot_ns + machine->wall_offset_ns : UPTIME_AT_BOOT_S * SECOND);
}

int64_t deadline_after(const struct timespec *duration)
{
    return world->now_ns + duration->tv_sec * SECOND + duration->tv_nsec;
}

/* The size of a reading tells which clock it is from. */
int64_t deadline_at(const struct timespec *reading)
{
    return deadline_after(reading) - read_clock(reading->tv_sec > START_DATE_S / 2);
}

/* A read of the clock takes time, so that a loop that watches it ends. But how often pytest reads it depends on which
 * modules the other suites have imported, and that must not change a test's schedule. So after this call, this
 * process's reads are free, except in a loop: after FREE_READS_MAX of them without a thread switch. */
EXPORT void simulation_make_clock_reads_free(void)
{
    process_with_free_reads = this_process;
}

static bool take_free_read(void)
{
    static uint64_t switches, reads;
    if (this_process != process_with_free_reads) {
        return false;
    }
    if (switches != world->switches) {
        switches = world->switches;
        reads = 0;
    }
    return ++reads <= FREE_READS_MAX;
}

EXPORT int clock_gettime(clockid_t clock, struct timespec *out)
{
    if (!is_simulated()) {
        return REAL(clock_gettime)(clock, out);
    }
    int64_t ns = 0;
    if (!is_helper) {
        world->now_ns += take_free_read() ? 0 : scaled_ns(CLOCK_READ_NS);
        ns = read_clock(clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE);
    }
    *out = (struct timespec){.tv_sec = ns / SECOND, .tv_nsec = ns % SECOND};
    return 0;
}

EXPORT int gettimeofday(struct timeval *out, void *zone)
{
    (void)zone;
    struct timespec now;
    (void)clock_gettime(CLOCK_REALTIME, &now);
    TIMESPEC_TO_TIMEVAL(out, &now);
    return 0;
}

EXPORT time_t time(time_t *out)
{
    struct timespec now;
    (void)clock_gettime(CLOCK_REALTIME, &now);
    if (out != NULL) {
        *out = now.tv_sec;
    }
    return now.tv_sec;
}

EXPORT int clock_nanosleep(clockid_t clock, int flags, const struct timespec *when, struct timespec *left)
{
    if (this_thread == 0) {
        return REAL(clock_nanosleep)(clock, flags, when, left);
    }
    block(WAIT_TIME, (flags & TIMER_ABSTIME) != 0 ? deadline_at(when) : deadline_after(when));
    return 0;
}

EXPORT int nanosleep(const struct timespec *duration, struct timespec *left)
{
    int error = clock_nanosleep(CLOCK_MONOTONIC, 0, duration, left);
    return error == 0 ? 0 : fail_with(error);
}

EXPORT int usleep(useconds_t us)
{
    return nanosleep(&(struct timespec){.tv_sec = us / 1000000, .tv_nsec = us % 1000000 * MICROSECOND}, NULL);
}

EXPORT unsigned sleep(unsigned seconds)
{
    (void)nanosleep(&(struct timespec){.tv_sec = seconds}, NULL);
    return 0;
}

/* A script's CPU limit would depend on the real machine. */
EXPORT int setitimer(__itimer_which_t which, const struct itimerval *timer, struct itimerval *old)
{
    return is_helper ? 0 : REAL(setitimer)(which, timer, old);
}

/* ---- entropy ---- */

void entropy_seed(uint64_t seed)
{
    entropy = seed;
}

EXPORT ssize_t getrandom(void *out, size_t len, unsigned flags)
{
    if (is_bystander()) {
        return REAL(getrandom)(out, len, flags);
    }
    for (size_t i = 0; i < len; i++) {
        ((uint8_t *)out)[i] = (uint8_t)random_next(&entropy);
    }
    return (ssize_t)len;
}

EXPORT int getentropy(void *out, size_t len)
{
    return getrandom(out, len, 0) < 0 ? -1 : 0;
}

EXPORT void arc4random_buf(void *out, size_t len)
{
    (void)!getrandom(out, len, 0);
}

/* ---- size and load ---- */

EXPORT int sched_getaffinity(pid_t pid, size_t size, cpu_set_t *out)
{
    if (is_bystander()) {
        return REAL(sched_getaffinity)(pid, size, out);
    }
    CPU_ZERO_S(size, out);
    for (size_t core = 0; core < CORES; core++) {
        CPU_SET_S(core, size, out);
    }
    return 0;
}

/* The whole simulation waits for a hasher, so that must not give way to other programs. */
EXPORT int sched_setscheduler(pid_t pid, int policy, const struct sched_param *parameters)
{
    return is_simulated() ? 0 : REAL(sched_setscheduler)(pid, policy, parameters);
}

EXPORT long sysconf(int name)
{
    switch (name) {
    case _SC_NPROCESSORS_ONLN: return CORES;
    case _SC_PHYS_PAGES: return MEMORY_PAGES;
    default: return REAL(sysconf)(name);
    }
}

EXPORT int getrlimit(__rlimit_resource_t resource, struct rlimit *out)
{
    if (resource != RLIMIT_NOFILE) {
        return REAL(getrlimit)(resource, out);
    }
    *out = (struct rlimit){.rlim_cur = OPEN_FILES_MAX, .rlim_max = OPEN_FILES_MAX};
    return 0;
}

/* While pages are cold, threads take faults, so the node rehearses its commands. */
EXPORT int getrusage(__rusage_who_t who, struct rusage *out)
{
    static long faults;
    *out = (struct rusage){0};
    if (who == RUSAGE_THREAD && world != NULL) {
        faults += world->machines[this_machine].cache_miss_percent > 0;
        out->ru_majflt = faults;
    }
    return 0;
}

EXPORT int gethostname(char *out, size_t cap)
{
    const char *suffix = getenv("SIMULATION_HOST_SUFFIX");
    (void)snprintf(out, cap, "node%d%s", this_machine, suffix != NULL ? suffix : "");
    return 0;
}

EXPORT int getifaddrs(struct ifaddrs **out)
{
    *out = NULL;
    return 0;
}

static FILE *open_text(const char *text)
{
    FILE *file = fmemopen(NULL, strlen(text) + 1, "w+");
    if (file == NULL || fputs(text, file) < 0 || fseek(file, 0, SEEK_SET) != 0) {
        die("out of memory");
    }
    return file;
}

/* Files of /proc and /sys are empty unless named here, so a node finds no cgroup. */
EXPORT FILE *fopen(const char *path, const char *mode)
{
    bool describes_machine =
        strncmp(path, "/proc/", strlen("/proc/")) == 0 || strncmp(path, "/sys/", strlen("/sys/")) == 0;
    if (this_thread == 0 || !describes_machine || strcmp(path, "/proc/self/cmdline") == 0 ||
        strstr(path, "/self/fd/") != NULL) {
        return REAL(fopen)(path, mode);
    }
    if (strcmp(path, "/proc/sys/kernel/random/boot_id") == 0) {
        char id[64];
        (void)snprintf(id, sizeof id, "%08x-0000-4000-8000-%012d\n", world->machines[this_machine].boots, this_machine);
        return open_text(id);
    }
    return open_text(strcmp(path, "/proc/self/statm") == 0 ? "16384 8192 4096 0 0 0 0\n" : "");
}
