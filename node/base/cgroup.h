/* Finds the limits that the process's cgroups set, in v1 and v2. */
#ifndef BELFRY_BASE_CGROUP_H
#define BELFRY_BASE_CGROUP_H

#include <stdbool.h>

struct cgroup_controller {
    const char *name;
    unsigned (*read_limit)(const char *dir, bool is_v1); /* of one cgroup; 0: none */
};

/* Returns the lowest limit of the process's cgroup and its visible ancestors. 0: there is none, or it cannot be read.
 * `root` is put before every path: "" outside of tests. */
unsigned cgroup_limit(const char *root, const struct cgroup_controller *controller);
/* Reads the two numbers that a file begins with. What is missing, or no number ("max"), is 0. */
void cgroup_read_numbers(const char *dir, const char *name, long long out[2]);
/* 0 stands for no limit. */
unsigned cgroup_lower_limit(unsigned a, unsigned b);

#endif
