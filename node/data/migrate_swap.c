/* Swaps the staged files of a migration with the original ones, by renames that can be repeated after a crash. */
#include "node/data/migrate_swap.h"

#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/core/format.h"
#include "node/core/sealed.h"
#include "storage/disk.h"

/* Swapped one at a time, so DIR always has a state or a log: without an identity the old release then refuses to start,
 * where it would otherwise found a new cluster. */
static const char *const swapped[] = {"state", "log", "durable", "running", SEALED_OWN_SECRET, "format"};

static bool exists(const char *dir, const char *name)
{
    char path[PATH_MAX];
    struct stat file;
    disk_path(dir, name, path);
    return lstat(path, &file) == 0;
}

/* Does nothing if there is no such file. Syncs both directories, so that renames reach the disk in order. */
static enum err move(const char *from_dir, const char *to_dir, const char *name)
{
    struct disk *disk = disk_posix();
    char from[PATH_MAX];
    char to[PATH_MAX];
    if (!exists(from_dir, name)) {
        return OK;
    }
    disk_path(from_dir, name, from);
    disk_path(to_dir, name, to);
    TRY(disk->rename(disk, from, to));
    TRY(disk->sync_dir(disk, to_dir));
    return disk->sync_dir(disk, from_dir);
}

static bool is_link_or_mount(const char *data, const char *name)
{
    char path[PATH_MAX];
    struct stat dir;
    struct stat file;
    disk_path(data, name, path);
    return stat(data, &dir) == 0 && lstat(path, &file) == 0 &&
           (S_ISLNK(file.st_mode) || (S_ISDIR(file.st_mode) && file.st_dev != dir.st_dev));
}

enum err migrate_swap_check(const char *data, char *why, size_t why_cap)
{
    char original[PATH_MAX];
    disk_path(data, MIGRATE_ORIGINAL, original);
    for (size_t i = 0; i < ARRAY_LEN(swapped); i++) {
        if (exists(original, swapped[i])) {
            (void)snprintf(why, why_cap, "%.300s holds the files of an earlier migration: move it elsewhere", original);
            return ERR_CONFLICT;
        }
        if (is_link_or_mount(data, swapped[i])) {
            (void)snprintf(why, why_cap,
                           "%.300s/%s is a symbolic link or a mount point and cannot be swapped: migrate a plain copy "
                           "of the directory (cp -aL)",
                           data, swapped[i]);
            return ERR_CONFLICT;
        }
    }
    return OK;
}

enum err migrate_swap_discard(const char *data)
{
    char staging[PATH_MAX];
    disk_path(data, FORMAT_STAGING, staging);
    TRY(disk_remove_dir(staging, "state"));
    TRY(disk_remove_dir(staging, "log"));
    return disk_remove_dir(data, FORMAT_STAGING);
}

enum err migrate_swap(const char *data)
{
    struct disk *disk = disk_posix();
    char staging[PATH_MAX];
    char original[PATH_MAX];
    disk_path(data, FORMAT_STAGING, staging);
    disk_path(data, MIGRATE_ORIGINAL, original);
    TRY(disk->make_dir(disk, original));
    TRY(disk_replace(disk, original, "lock", BYTES_NONE)); /* the old release's commands expect one */
    TRY(disk->sync_dir(disk, data));
    TRY(move(data, original, "identity"));
    for (size_t i = 0; i < ARRAY_LEN(swapped); i++) {
        if (exists(staging, swapped[i])) {
            TRY(move(data, original, swapped[i]));
            TRY(move(staging, data, swapped[i]));
        }
    }
    TRY(move(staging, data, "identity"));
    (void)rmdir(staging);
    return OK;
}
