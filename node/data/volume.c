/* Checks the contents and permissions of a data directory, and sets its files' owner after a restore by root. */
#include "node/data/volume.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/magic.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "node/core/sealed.h"
#include "node/data/writable_path.h"
#include "storage/disk.h"

enum { SAMPLED_FILES = 256, READ_WRITE = R_OK | W_OK };

static const struct {
    const char *name;
    int access; /* what a node needs; X_OK marks a directory */
    bool has_data_files;
} node_entries[] = {
    {"lock", READ_WRITE, false},           {"format", READ_WRITE, false},    {"identity", READ_WRITE, false},
    {"durable", READ_WRITE, false},        {"running", READ_WRITE, false},   {SEALED_OWN_SECRET, R_OK, false},
    {"state", READ_WRITE | X_OK, true},    {"log", READ_WRITE | X_OK, true}, {"files", READ_WRITE | X_OK, true},
    {"history", READ_WRITE | X_OK, false}, {"scrub", READ_WRITE, false},     {"loss-accepted", R_OK, false}};

/* Whether the entry belongs to the file system or the storage system, not to a user. */
static bool is_system_entry(const char *name)
{
    static const char *const names[] = {".", "..", "lost+found", ".snapshot", ".snapshots", ".zfs"};
    for (size_t i = 0; i < ARRAY_LEN(names); i++) {
        if (strcmp(name, names[i]) == 0) {
            return true;
        }
    }
    return false;
}

/* Returns NULL at the end. */
static const char *next_name(DIR *dir)
{
    const struct dirent *entry = readdir(dir);
    while (entry != NULL && is_system_entry(entry->d_name)) {
        entry = readdir(dir);
    }
    return entry == NULL ? NULL : entry->d_name;
}

/* ---- permissions ---- */

static enum err check_path(const char *data, const char *path, int mode, char *out_why, size_t why_cap)
{
    struct stat st;
    if (faccessat(AT_FDCWD, path, mode, AT_EACCESS) == 0) {
        return OK;
    }
    if (errno == EROFS) {
        writable_path_explain_read_only(path, out_why, why_cap);
        return ERR_FORBIDDEN;
    }
    if (errno != EACCES || stat(path, &st) != 0) {
        return OK; /* whoever opens it reports other errors */
    }
    bool is_owner = st.st_uid == geteuid();
    int len = snprintf(out_why, why_cap,
                       "permission denied: %.200s has owner %u:%u and mode %04o, and belfry runs as user %u", path,
                       (unsigned)st.st_uid, (unsigned)st.st_gid, (unsigned)st.st_mode & 07777, (unsigned)geteuid());
    size_t at = len > 0 && (size_t)len < why_cap ? (size_t)len : why_cap - 1;
    if (is_owner) {
        (void)snprintf(out_why + at, why_cap - at, "; run chmod -R u+rwX %.200s", data);
    } else {
        (void)snprintf(out_why + at, why_cap - at, "; run it as the owner, or chown -R %u:%u %.200s",
                       (unsigned)geteuid(), (unsigned)getegid(), data);
    }
    return ERR_FORBIDDEN;
}

static enum err check_files(const char *data, const char *subdirectory, char *out_why, size_t why_cap)
{
    DIR *dir = disk_open_dir(subdirectory);
    if (dir == NULL) {
        return OK;
    }
    enum err err = OK;
    const char *name = next_name(dir);
    for (unsigned n = 0; name != NULL && n < SAMPLED_FILES && err == OK; n++, name = next_name(dir)) {
        char path[PATH_MAX];
        disk_path(subdirectory, name, path);
        err = check_path(data, path, READ_WRITE, out_why, why_cap);
    }
    (void)closedir(dir);
    return err;
}

enum err volume_check_access(const char *data, char *out_why, size_t why_cap)
{
    TRY(check_path(data, data, READ_WRITE | X_OK, out_why, why_cap));
    for (size_t i = 0; i < ARRAY_LEN(node_entries); i++) {
        char path[PATH_MAX];
        disk_path(data, node_entries[i].name, path);
        TRY(check_path(data, path, node_entries[i].access, out_why, why_cap));
        TRY(node_entries[i].has_data_files ? check_files(data, path, out_why, why_cap) : OK);
    }
    return OK;
}

/* ---- the file system ---- */

/* Returns NULL for any other file system. 9p and FUSE are not named, since sandboxes show local disks as those. */
static const char *network_file_system(const char *path)
{
    struct statfs info;
    switch (statfs(path, &info) == 0 ? (uint32_t)info.f_type : 0) {
    case NFS_SUPER_MAGIC: return "NFS";
    case SMB_SUPER_MAGIC:
    case 0xFE534D42:               /* SMB2_SUPER_MAGIC and */
    case 0xFF534D42: return "SMB"; /* CIFS_SUPER_MAGIC, which headers before Linux 5.17 lack */
    default: return NULL;
    }
}

enum err volume_check_local(const char *data, char *out_why, size_t why_cap)
{
    char paths[3][PATH_MAX];
    disk_path(data, "state", paths[1]);
    disk_path(data, "log", paths[2]);
    if (access(data, F_OK) == 0) {
        (void)snprintf(paths[0], PATH_MAX, "%s", data);
    } else {
        writable_path_parent(data, paths[0]);
    }
    for (size_t i = 0; i < ARRAY_LEN(paths); i++) {
        const char *name = network_file_system(paths[i]);
        if (name != NULL) {
            (void)snprintf(out_why, why_cap,
                           "'%.200s' is on %s, where the state file can be corrupted: move the data directory to a "
                           "local disk or a network block device",
                           paths[i], name);
            return ERR_CONFLICT;
        }
    }
    return OK;
}

/* ---- a volume for a restore ---- */

static bool is_empty_directory(const char *path)
{
    DIR *dir = disk_open_dir(path);
    if (dir == NULL) {
        return false;
    }
    bool is_empty = next_name(dir) == NULL;
    (void)closedir(dir);
    return is_empty;
}

/* Whether the path is one of the inputs, or a directory above one. */
static bool holds_input(const char *path, const char *const *inputs)
{
    char outer[PATH_MAX], inner[PATH_MAX];
    if (realpath(path, outer) == NULL) {
        return false;
    }
    size_t len = strlen(outer);
    for (; *inputs != NULL; inputs++) {
        if (realpath(*inputs, inner) != NULL && strncmp(inner, outer, len) == 0 &&
            (inner[len] == 0 || inner[len] == '/')) {
            return true;
        }
    }
    return false;
}

static bool is_in_the_way(const char *data, const char *name, const char *const *inputs)
{
    char path[PATH_MAX];
    disk_path(data, name, path);
    for (size_t i = 0; i < ARRAY_LEN(node_entries); i++) {
        if (strcmp(name, node_entries[i].name) == 0) {
            return (node_entries[i].access & X_OK) == 0 || !is_empty_directory(path);
        }
    }
    return !is_empty_directory(path) && !holds_input(path, inputs);
}

enum err volume_check_unused(const char *data, const char *const *inputs, char *out_why, size_t why_cap)
{
    DIR *dir = disk_open_dir(data);
    if (dir == NULL) {
        int number = errno;
        TRY(number == EACCES ? volume_check_access(data, out_why, why_cap) : OK);
        (void)snprintf(out_why, why_cap, "the data directory %.200s cannot be used: %s", data, strerror(number));
        return number == ENOENT ? OK : ERR_CONFLICT;
    }
    const char *name = next_name(dir);
    while (name != NULL && !is_in_the_way(data, name, inputs)) {
        name = next_name(dir);
    }
    bool is_used = name != NULL;
    if (is_used) {
        (void)snprintf(out_why, why_cap,
                       "the data directory is not empty: nothing was restored. %.200s holds '%.100s'; if a node has "
                       "started there, stop it and move its files away",
                       data, name);
    }
    (void)closedir(dir);
    return is_used ? ERR_CONFLICT : volume_check_access(data, out_why, why_cap);
}

/* ---- a restore by root ---- */

/* A volume that root owns and a group may write is shared by that group, as under Kubernetes' fsGroup. */
static bool is_group_volume(const struct stat *volume)
{
    return volume->st_uid == 0 && volume->st_gid != 0 && (volume->st_mode & S_IWGRP) != 0;
}

static bool set_owner(int fd, const struct stat *volume)
{
    struct stat st;
    if (fstat(fd, &st) != 0 || fchown(fd, volume->st_uid, volume->st_gid) != 0) {
        return false;
    }
    mode_t shared = S_ISDIR(st.st_mode) ? S_IRWXG : S_IRGRP | S_IWGRP;
    return !is_group_volume(volume) || fchmod(fd, (st.st_mode & 07777) | shared) == 0;
}

/* The directory's owner can replace any entry meanwhile, so root follows no symbolic link in it. Returns -1 with errno
 * 0 if there is nothing to open. */
static int open_entry(int parent, const char *name)
{
    int fd = openat(parent, name, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    if (fd < 0 && (errno == ENOENT || errno == ELOOP)) {
        errno = 0;
    }
    return fd;
}

static bool hand_over_file(int parent, const char *name, const struct stat *volume)
{
    int fd = open_entry(parent, name);
    if (fd < 0) {
        return errno == 0;
    }
    bool is_done = set_owner(fd, volume);
    (void)close(fd);
    return is_done;
}

static bool hand_over_directory(int parent, const char *name, const struct stat *volume)
{
    int fd = open_entry(parent, name);
    if (fd < 0) {
        return errno == 0;
    }
    DIR *dir = fdopendir(fd);
    if (dir == NULL) {
        (void)close(fd);
        return false;
    }
    bool is_done = true;
    for (const char *file = next_name(dir); file != NULL && is_done; file = next_name(dir)) {
        is_done = hand_over_file(dirfd(dir), file, volume);
    }
    is_done = is_done && set_owner(dirfd(dir), volume) && fsync(dirfd(dir)) == 0;
    (void)closedir(dir);
    return is_done;
}

enum err volume_hand_over(const char *data, char *out_why, size_t why_cap)
{
    struct stat volume;
    if (geteuid() != 0 || stat(data, &volume) != 0 || (volume.st_uid == 0 && !is_group_volume(&volume))) {
        return OK;
    }
    int fd = open(data, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    bool is_done = fd >= 0;
    for (size_t i = 0; i < ARRAY_LEN(node_entries) && is_done; i++) {
        const char *name = node_entries[i].name;
        is_done = (node_entries[i].access & X_OK) != 0 ? hand_over_directory(fd, name, &volume)
                                                       : hand_over_file(fd, name, &volume);
    }
    if (!is_done) {
        (void)snprintf(out_why, why_cap,
                       "the files in %.200s cannot be given to its owner %u:%u: %s; restore as that user", data,
                       (unsigned)volume.st_uid, (unsigned)volume.st_gid, strerror(errno));
    }
    if (fd >= 0) {
        (void)close(fd);
    }
    return is_done ? OK : ERR_IO;
}
