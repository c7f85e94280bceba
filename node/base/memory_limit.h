/* How much memory this process may use, and how much it uses. */
#ifndef BELFRY_BASE_MEMORY_LIMIT_H
#define BELFRY_BASE_MEMORY_LIMIT_H

#include <stddef.h>

/* In bytes: the limit of the process's cgroup, or else half of the machine, which it may share with others. */
size_t memory_limit(void);
/* In MiB; for `root` and 0 see cgroup_limit. */
unsigned memory_limit_of_cgroups(const char *root);
/* Resident bytes that no file backs. 0: unknown. */
size_t memory_resident(void);

#endif
