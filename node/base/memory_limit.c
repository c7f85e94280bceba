/* Reads the memory limit of cgroups and the resident size. Debian 12's libuv knows no limits of cgroup v2. */
#include "node/base/memory_limit.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "node/base/cgroup.h"

/* v1 writes "no limit" as a huge number. */
static unsigned read_mib(const char *dir, const char *name)
{
    long long numbers[2];
    cgroup_read_numbers(dir, name, numbers);
    return numbers[0] <= 0 || numbers[0] >> 20 > UINT_MAX ? 0 : (unsigned)(numbers[0] >> 20);
}

static unsigned read_limit(const char *dir, bool is_v1)
{
    return is_v1 ? read_mib(dir, "memory.limit_in_bytes")
                 : cgroup_lower_limit(read_mib(dir, "memory.max"), read_mib(dir, "memory.high"));
}

unsigned memory_limit_of_cgroups(const char *root)
{
    return cgroup_limit(root, &(struct cgroup_controller){"memory", read_limit});
}

/* A system container may show its limit only in /proc/meminfo. sysconf asks the kernel, and gets the host's memory. */
static size_t machine_bytes(void)
{
    size_t host = (size_t)sysconf(_SC_PHYS_PAGES) * (size_t)sysconf(_SC_PAGESIZE);
    static const char name[] = "MemTotal:";
    char line[128] = "";
    FILE *file = fopen("/proc/meminfo", "re");
    if (file != NULL) {
        line[fread(line, 1, sizeof line - 1, file)] = 0;
        (void)fclose(file);
    }
    size_t total_kib = strncmp(line, name, sizeof name - 1) == 0 ? strtoull(line + sizeof name - 1, NULL, 10) : 0;
    return total_kib > 0 && total_kib < host >> 10 ? total_kib << 10 : host;
}

size_t memory_limit(void)
{
    size_t machine = machine_bytes();
    size_t limit = (size_t)memory_limit_of_cgroups("") << 20;
    return limit > 0 && limit <= machine ? limit : machine / 2;
}

/* statm begins with the pages that are mapped, resident, and resident but backed by a file. */
size_t memory_resident(void)
{
    char text[128] = "", *rest = text;
    FILE *file = fopen("/proc/self/statm", "re");
    if (file != NULL) {
        text[fread(text, 1, sizeof text - 1, file)] = 0;
        (void)fclose(file);
    }
    (void)strtoull(rest, &rest, 10);
    size_t resident = strtoull(rest, &rest, 10), backed = strtoull(rest, NULL, 10);
    return (resident - backed) * (size_t)sysconf(_SC_PAGESIZE);
}
