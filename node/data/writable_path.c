/* Turns the errors of stat and access into sentences for operators. */
#include "node/data/writable_path.h"

#include <errno.h>
#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

void writable_path_parent(const char *path, char out[PATH_MAX])
{
    char copy[PATH_MAX];
    (void)snprintf(copy, sizeof copy, "%s", path);
    (void)snprintf(out, PATH_MAX, "%s", dirname(copy));
}

void writable_path_explain_read_only(const char *path, char *out_why, size_t why_cap)
{
    char parent[PATH_MAX], absolute[PATH_MAX];
    struct stat st;
    writable_path_parent(path, parent);
    const char *dir = stat(path, &st) == 0 && S_ISDIR(st.st_mode) ? path : parent;
    if (dir[0] != '/' && realpath(dir, absolute) != NULL) {
        dir = absolute;
    }
    const char *quote = strchr(dir, ' ') != NULL ? "\"" : "";
    (void)snprintf(out_why, why_cap,
                   "'%.1024s' is on a read-only file system. Under systemd, run systemctl edit belfry, add the lines "
                   "[Service] and ReadWritePaths=%s-%.1024s%s, and restart the service",
                   path, quote, dir, quote);
}

static bool check_parent(const char *path, char *out_why, size_t why_cap)
{
    char parent[PATH_MAX];
    writable_path_parent(path, parent);
    if (access(parent, W_OK | X_OK) == 0) {
        return true;
    }
    if (errno == EROFS) {
        writable_path_explain_read_only(path, out_why, why_cap);
    } else if (errno == ENOENT) {
        (void)snprintf(out_why, why_cap, "'%.1024s' cannot be created: there is no directory %.1024s", path, parent);
    } else if (errno == EACCES) {
        (void)snprintf(out_why, why_cap, "'%.1024s' cannot be created: user %u may not write to %.1024s", path,
                       (unsigned)geteuid(), parent);
    } else {
        (void)snprintf(out_why, why_cap, "'%.1024s' cannot be created: %s", path, strerror(errno));
    }
    return false;
}

bool writable_path_check(const char *path, enum path_kind kind, char *out_why, size_t why_cap)
{
    struct stat st;
    bool is_directory = kind == PATH_DIRECTORY, exists = stat(path, &st) == 0;
    if (!exists && errno == ENOENT) {
        return check_parent(path, out_why, why_cap);
    }
    if (exists && S_ISDIR(st.st_mode) != is_directory) {
        (void)snprintf(out_why, why_cap, "'%.1024s' is %s directory", path, is_directory ? "no" : "a");
        return false;
    }
    if (exists && access(path, is_directory ? R_OK | W_OK | X_OK : W_OK) == 0) {
        return true;
    }
    if (errno == EROFS) {
        writable_path_explain_read_only(path, out_why, why_cap);
    } else if (exists && errno == EACCES) {
        (void)snprintf(out_why, why_cap, "'%.1024s' belongs to user %u; user %u may not write there (mode %04o)", path,
                       (unsigned)st.st_uid, (unsigned)geteuid(), (unsigned)st.st_mode & 07777);
    } else {
        (void)snprintf(out_why, why_cap, "'%.1024s' cannot be used: %s", path, strerror(errno));
    }
    return false;
}
