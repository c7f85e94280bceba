#include "node/data/data_lock.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include "node/core/format.h"
#include "storage/disk.h"

int data_lock(const char *data, int how)
{
    char path[PATH_MAX], why[512];
    enum err err = format_check(data, why, sizeof why);
    if (err == ERR_CONFLICT) {
        (void)fprintf(stderr, "belfry: %s\n", why);
        return -1;
    }
    disk_path(data, "lock", path);
    int fd = open(path, O_RDWR | O_CLOEXEC);
    if (fd < 0) {
        (void)fprintf(stderr, "belfry: %s is not a data directory: %s\n", data, strerror(errno));
        return -1;
    }
    if (err != OK && err != ERR_NOT_FOUND) { /* none: a restore was interrupted */
        (void)fprintf(stderr, "belfry: %s\n", why);
        (void)close(fd);
        return -1;
    }
    if (flock(fd, how | LOCK_NB) != 0) {
        (void)fprintf(stderr, "belfry: a node is using %s; stop it first\n", data);
        (void)close(fd);
        return -1;
    }
    return fd;
}

bool data_is_written(const char *data)
{
    char path[PATH_MAX];
    disk_path(data, "lock", path);
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    bool written = fd >= 0 && flock(fd, LOCK_SH | LOCK_NB) != 0;
    if (fd >= 0) {
        (void)close(fd);
    }
    return written;
}
