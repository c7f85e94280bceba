/* Reads the affinity mask and the cgroup CPU quota. The formats are in cgroups(7) and proc(5). Debian 12's libuv knows
 * no quotas. */
#include "node/base/cpu_limit.h"

#include <limits.h>
#include <pthread.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "node/base/bytes.h"
#include "node/base/check.h"

/* The process's cgroup in the hierarchy that has the CPU controller. */
struct cgroup {
    bool is_v1;
    char path[PATH_MAX];
};

/* 0 stands for no limit. */
static unsigned lower_limit(unsigned a, unsigned b)
{
    return a == 0 || (b != 0 && b < a) ? b : a;
}

static FILE *open_in(const char *dir, const char *name)
{
    char path[PATH_MAX];
    int len = snprintf(path, sizeof path, "%s/%s", dir, name);
    return len > 0 && (size_t)len < sizeof path ? fopen(path, "re") : NULL;
}

/* Reads the two numbers that a file begins with. What is missing, or no number ("max"), is 0. */
static void read_numbers(const char *dir, const char *name, long long out[2])
{
    char text[64] = "", *rest;
    FILE *file = open_in(dir, name);
    if (file != NULL) {
        text[fread(text, 1, sizeof text - 1, file)] = 0;
        (void)fclose(file);
    }
    out[0] = strtoll(text, &rest, 10);
    out[1] = strtoll(rest, NULL, 10);
}

static unsigned read_quota(const char *dir, bool is_v1)
{
    long long numbers[2];
    read_numbers(dir, is_v1 ? "cpu.cfs_quota_us" : "cpu.max", numbers);
    long long quota_us = numbers[0], period_us = numbers[1];
    if (is_v1) {
        read_numbers(dir, "cpu.cfs_period_us", numbers);
        period_us = numbers[0];
    }
    if (quota_us <= 0 || period_us <= 0) {
        return 0;
    }
    long long cpus = (quota_us - 1) / period_us + 1;
    return cpus > UINT_MAX ? UINT_MAX : (unsigned)cpus;
}

static bool lists_cpu(struct bytes names)
{
    while (names.len > 0) {
        if (bytes_is(bytes_cut(&names, ','), "cpu")) {
            return true;
        }
    }
    return false;
}

/* A line is ID:CONTROLLERS:PATH. A controller that is bound to a v1 hierarchy is absent from v2, so v1 wins. */
static bool find_cgroup(const char *root, struct cgroup *out)
{
    FILE *file = open_in(root, "proc/self/cgroup");
    if (file == NULL) {
        return false;
    }
    char *line = NULL;
    size_t cap = 0;
    *out = (struct cgroup){0};
    while (!out->is_v1 && getline(&line, &cap, file) > 0) {
        struct bytes path = bytes_of(line, strcspn(line, "\n"));
        bool is_v2 = bytes_is(bytes_cut(&path, ':'), "0");
        out->is_v1 = lists_cpu(bytes_cut(&path, ':'));
        if (out->is_v1 || is_v2) {
            (void)snprintf(out->path, sizeof out->path, "%.*s", (int)path.len, (const char *)path.ptr);
        }
    }
    free(line);
    (void)fclose(file);
    return out->path[0] == '/';
}

/* mountinfo writes space, tab, newline and backslash as a backslash and three octal digits. */
static void unescape(struct bytes field, char out[PATH_MAX])
{
    size_t len = 0;
    for (size_t i = 0; i < field.len && len < PATH_MAX - 1; i++) {
        int byte = field.ptr[i];
        if (byte == '\\' && i + 3 < field.len) {
            byte = (field.ptr[i + 1] & 3) << 6 | (field.ptr[i + 2] & 7) << 3 | (field.ptr[i + 3] & 7);
            i += 3;
        }
        out[len++] = (char)byte;
    }
    out[len] = 0;
}

/* Returns the part of `path` below `top`, or NULL if it lies outside. */
static const char *path_below(const char *path, const char *top)
{
    size_t len = strcmp(top, "/") == 0 ? 0 : strlen(top);
    if (strncmp(path, top, len) != 0 || (path[len] != '/' && path[len] != 0)) {
        return NULL;
    }
    bool leaves_namespace = strcmp(path + len, "/..") == 0 || strncmp(path + len, "/../", 4) == 0;
    return leaves_namespace ? NULL : path + len;
}

/* A quota binds all cgroups below it, so this walks from the cgroup up to the mount point. */
static unsigned lowest_quota(const char *root, const char *mount_point, const char *below, bool is_v1)
{
    char dir[PATH_MAX];
    int len = snprintf(dir, sizeof dir, "%s%s%s", root, mount_point, below);
    if (len < 0 || (size_t)len >= sizeof dir) {
        return 0;
    }
    char *inside = dir + (size_t)len - strlen(below);
    unsigned limit = read_quota(dir, is_v1);
    for (char *slash = strrchr(inside, '/'); slash != NULL; slash = strrchr(inside, '/')) {
        *slash = 0;
        limit = lower_limit(limit, read_quota(dir, is_v1));
    }
    return limit;
}

/* A line is ID PARENT DEVICE TOP MOUNT_POINT OPTIONS [TAG]... - TYPE SOURCE SUPER_OPTIONS. In a container without a
 * cgroup namespace, TOP is the container's own cgroup. */
static unsigned quota_in_mount(const char *root, struct bytes line, const struct cgroup *cgroup)
{
    enum { FIELDS_BEFORE_TOP = 3 };
    char top[PATH_MAX], mount_point[PATH_MAX];
    for (int i = 0; i < FIELDS_BEFORE_TOP; i++) {
        (void)bytes_cut(&line, ' ');
    }
    unescape(bytes_cut(&line, ' '), top);
    unescape(bytes_cut(&line, ' '), mount_point);
    while (line.len > 0 && !bytes_is(bytes_cut(&line, ' '), "-")) {
    }
    struct bytes type = bytes_cut(&line, ' ');
    (void)bytes_cut(&line, ' ');
    bool matches = cgroup->is_v1 ? bytes_is(type, "cgroup") && lists_cpu(line) : bytes_is(type, "cgroup2");
    const char *below = matches ? path_below(cgroup->path, top) : NULL;
    return below == NULL ? 0 : lowest_quota(root, mount_point, below, cgroup->is_v1);
}

unsigned cpu_limit_of_cgroups(const char *root)
{
    struct cgroup cgroup;
    FILE *file = find_cgroup(root, &cgroup) ? open_in(root, "proc/self/mountinfo") : NULL;
    if (file == NULL) {
        return 0;
    }
    char *line = NULL;
    size_t cap = 0;
    unsigned limit = 0;
    while (getline(&line, &cap, file) > 0) {
        limit = lower_limit(limit, quota_in_mount(root, bytes_of(line, strcspn(line, "\n")), &cgroup));
    }
    free(line);
    (void)fclose(file);
    return limit;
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
    process_limit = lower_limit(affinity_cpus(), cpu_limit_of_cgroups(""));
}

unsigned cpu_limit(void)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    CHECK(pthread_once(&once, find_process_limit) == 0);
    return process_limit;
}
