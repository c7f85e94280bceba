/* Walks the cgroup hierarchies. The formats are in cgroups(7) and proc(5). */
#include "node/base/cgroup.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>

#include "node/base/bytes.h"
#include "node/base/check.h"

/* The process's cgroup in the hierarchy that has the controller. */
struct cgroup {
    const struct cgroup_controller *controller;
    bool is_v1;
    char path[PATH_MAX];
};

unsigned cgroup_lower_limit(unsigned a, unsigned b)
{
    return a == 0 || (b != 0 && b < a) ? b : a;
}

static FILE *open_in(const char *dir, const char *name)
{
    char path[PATH_MAX];
    int len = snprintf(path, sizeof path, "%s/%s", dir, name);
    return len > 0 && (size_t)len < sizeof path ? fopen(path, "re") : NULL;
}

void cgroup_read_numbers(const char *dir, const char *name, long long out[2])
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

static bool lists(struct bytes names, const struct cgroup_controller *controller)
{
    while (names.len > 0) {
        if (bytes_is(bytes_cut(&names, ','), controller->name)) {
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
    while (!out->is_v1 && getline(&line, &cap, file) > 0) {
        struct bytes path = bytes_of(line, strcspn(line, "\n"));
        bool is_v2 = bytes_is(bytes_cut(&path, ':'), "0");
        out->is_v1 = lists(bytes_cut(&path, ':'), out->controller);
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

/* A limit binds all cgroups below it, so this walks from the cgroup up to the mount point. */
static unsigned lowest_limit(const char *root, const char *mount_point, const char *below, const struct cgroup *cgroup)
{
    char dir[PATH_MAX];
    int len = snprintf(dir, sizeof dir, "%s%s%s", root, mount_point, below);
    if (len < 0 || (size_t)len >= sizeof dir) {
        return 0;
    }
    char *inside = dir + (size_t)len - strlen(below);
    unsigned limit = cgroup->controller->read_limit(dir, cgroup->is_v1);
    for (char *slash = strrchr(inside, '/'); slash != NULL; slash = strrchr(inside, '/')) {
        *slash = 0;
        limit = cgroup_lower_limit(limit, cgroup->controller->read_limit(dir, cgroup->is_v1));
    }
    return limit;
}

/* A line is ID PARENT DEVICE TOP MOUNT_POINT OPTIONS [TAG]... - TYPE SOURCE SUPER_OPTIONS. In a container without a
 * cgroup namespace, TOP is the container's own cgroup. */
static unsigned limit_in_mount(const char *root, struct bytes line, const struct cgroup *cgroup)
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
    bool matches =
        cgroup->is_v1 ? bytes_is(type, "cgroup") && lists(line, cgroup->controller) : bytes_is(type, "cgroup2");
    const char *below = matches ? path_below(cgroup->path, top) : NULL;
    return below == NULL ? 0 : lowest_limit(root, mount_point, below, cgroup);
}

unsigned cgroup_limit(const char *root, const struct cgroup_controller *controller)
{
    struct cgroup cgroup = {.controller = controller};
    FILE *file = find_cgroup(root, &cgroup) ? open_in(root, "proc/self/mountinfo") : NULL;
    if (file == NULL) {
        return 0;
    }
    char *line = NULL;
    size_t cap = 0;
    unsigned limit = 0;
    while (getline(&line, &cap, file) > 0) {
        limit = cgroup_lower_limit(limit, limit_in_mount(root, bytes_of(line, strcspn(line, "\n")), &cgroup));
    }
    free(line);
    (void)fclose(file);
    return limit;
}
