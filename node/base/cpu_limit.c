/* Reads the affinity mask and the cgroup CPU quota. Debian 12's libuv knows no quotas. */
#include "node/base/cpu_limit.h"

#include <limits.h>
#include <pthread.h>
#include <sched.h>
#include <unistd.h>

#include "node/base/cgroup.h"
#include "node/base/check.h"

static unsigned read_quota(const char *dir, bool is_v1)
{
    long long numbers[2];
    cgroup_read_numbers(dir, is_v1 ? "cpu.cfs_quota_us" : "cpu.max", numbers);
    long long quota_us = numbers[0], period_us = numbers[1];
    if (is_v1) {
        cgroup_read_numbers(dir, "cpu.cfs_period_us", numbers);
        period_us = numbers[0];
    }
    if (quota_us <= 0 || period_us <= 0) {
        return 0;
    }
    long long millicores = quota_us / period_us >= UINT_MAX / 1000 ? UINT_MAX : (quota_us * 1000 - 1) / period_us + 1;
    return (unsigned)millicores;
}

unsigned cpu_quota_millicores(const char *root)
{
    return cgroup_limit(root, &(struct cgroup_controller){"cpu", read_quota});
}

unsigned cpu_limit_of_cgroups(const char *root)
{
    unsigned millicores = cpu_quota_millicores(root);
    return millicores == UINT_MAX ? UINT_MAX : millicores / 1000 + (millicores % 1000 != 0);
}

/* The mask also reflects a cpuset cgroup. */
static unsigned affinity_cpus(void)
{
    cpu_set_t mask[8]; /* 8,192 CPUs, the most that Linux supports */
    bool known = sched_getaffinity(0, sizeof mask, mask) == 0;
    long cpus = known ? CPU_COUNT_S(sizeof mask, mask) : sysconf(_SC_NPROCESSORS_ONLN);
    return cpus < 1 ? 1 : (unsigned)cpus;
}

static unsigned process_limit;

static void find_process_limit(void)
{
    process_limit = cgroup_lower_limit(affinity_cpus(), cpu_limit_of_cgroups(""));
}

unsigned cpu_limit(void)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    CHECK(pthread_once(&once, find_process_limit) == 0);
    return process_limit;
}
