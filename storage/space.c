#include "storage/space.h"

#include <fcntl.h>
#include <limits.h>
#include <sys/param.h>
#include <unistd.h>

#include "node/base/limits.h"
#include "storage/disk.h"

enum { SPARE_BYTES = LIMIT_DISK_SPARE_BYTES, LAST_BYTES = 1 << 20, START_BYTES = 256 << 10 };

/* Fails where the file system cannot set blocks aside. */
static bool resize_spare(const struct space *space, off_t bytes)
{
    char path[PATH_MAX];
    disk_path(space->dir, "spare", path);
    int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    if (fd < 0) {
        return false;
    }
    bool is_resized = (bytes < lseek(fd, 0, SEEK_END) ? ftruncate(fd, bytes) : fallocate(fd, 0, 0, bytes)) == 0;
    (void)close(fd);
    if (!is_resized) {
        (void)unlink(path);
    }
    return is_resized;
}

/* After a start on a full disk, it takes back what that start has left. */
static void keep_start_blocks(struct space *space, uint64_t available)
{
    space->spared = false;
    space->has_start_blocks = available > 0 && resize_spare(space, (off_t)MIN(available, (uint64_t)START_BYTES));
}

void space_release(const char *dir)
{
    char path[PATH_MAX];
    disk_path(dir, "spare", path);
    (void)unlink(path);
}

void space_init(struct space *space, const char *dir, uint64_t low_bytes)
{
    *space = (struct space){.dir = dir, .low_bytes = low_bytes};
    space_release(dir);
}

bool space_is_low(struct space *space)
{
    uint64_t bytes;
    if (disk_posix()->space(disk_posix(), space->dir, &bytes) != OK) {
        return false; /* the writes will say what is wrong */
    }
    space->free_bytes = bytes;
    if (space->spared && bytes < LAST_BYTES) {
        keep_start_blocks(space, START_BYTES);
    } else if (!space->spared && bytes > space->low_bytes + (uint64_t)SPARE_BYTES + LAST_BYTES) {
        space->spared = space->has_start_blocks = resize_spare(space, SPARE_BYTES);
        bytes -= space->spared ? SPARE_BYTES : 0;
    } else if (!space->has_start_blocks) {
        keep_start_blocks(space, bytes);
    }
    /* What was given back is not for new data. */
    return bytes < space->low_bytes + (space->spared ? 0 : (uint64_t)SPARE_BYTES);
}
