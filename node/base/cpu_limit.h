/* How many CPUs this process may use: thread and process pools are sized by it. */
#ifndef BELFRY_CPU_LIMIT_H
#define BELFRY_CPU_LIMIT_H

/* Returns the lower of the CPUs in the affinity mask and the cgroup quota, and at least 1. The first call decides, so
 * all pools of a process agree. Any thread. */
unsigned cpu_limit(void);

/* Returns the lowest CPU quota of the process's cgroup and its visible ancestors (v1 and v2), rounded up to whole CPUs.
 * 0: there is none, or it cannot be read. `root` is put before every path: "" outside of tests. */
unsigned cpu_limit_of_cgroups(const char *root);
/* The same in thousandths of a CPU. */
unsigned cpu_quota_millicores(const char *root);

#endif
