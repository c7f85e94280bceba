/* Syncs the parent directories of new files and directories. */
#include "storage/disk_names.h"

#include <errno.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <unistd.h>

#include "storage/disk.h"

enum err disk_sync_parent(const char *path)
{
    char copy[PATH_MAX];
    (void)snprintf(copy, sizeof copy, "%s", path);
    enum err err = disk_posix()->sync_dir(disk_posix(), dirname(copy));
    return err == OK || errno == EACCES || errno == EINVAL ? OK : ERR_IO;
}

enum err disk_create_dir(const char *path)
{
    if (access(path, F_OK) == 0) {
        return OK;
    }
    TRY(disk_posix()->make_dir(disk_posix(), path));
    return disk_sync_parent(path);
}
