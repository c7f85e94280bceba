#include "storage/disk.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

enum { SECTOR_MAX = 4096, STAGE_BYTES = 1 << 20 };

struct disk_file {
    int fd;
    bool direct; /* O_DIRECT is set */
    /* For append. */
    uint8_t *stage; /* aligned; NULL before the first append */
    size_t sector;  /* 0: the file system cannot do without the page cache */
    uint64_t end; /* `stage` begins with the file's bytes from the last sector's begin up to here; 0: it has nothing */
};

static enum err err_of_errno(void)
{
    return errno == ENOENT ? ERR_NOT_FOUND : errno == ENOSPC || errno == EDQUOT ? ERR_DISK_FULL : ERR_IO;
}

static enum err posix_open(struct disk *disk, const char *path, bool create, struct disk_file **out)
{
    (void)disk;
    int fd = open(path, O_RDWR | O_CLOEXEC | (create ? O_CREAT : 0), 0640);
    if (fd < 0) {
        return err_of_errno();
    }
    *out = mem_zalloc(sizeof **out);
    (*out)->fd = fd;
    return OK;
}

static void posix_close(struct disk_file *file)
{
    (void)close(file->fd);
    free(file->stage);
    free(file);
}

static bool set_direct(struct disk_file *file, bool direct)
{
    if (file->direct != direct && fcntl(file->fd, F_SETFL, direct ? O_DIRECT : 0) == 0) {
        file->direct = direct;
    }
    return file->direct == direct;
}

static enum err posix_read(struct disk_file *file, void *to, size_t len, uint64_t at, size_t *out_len)
{
    size_t done = 0;
    TRY(set_direct(file, false) ? OK : ERR_IO);
    while (done < len) {
        ssize_t n = pread(file->fd, (char *)to + done, len - done, (off_t)(at + done));
        if (n < 0 && errno == EINTR) {
            continue;
        }
        if (n < 0) {
            return err_of_errno();
        }
        if (n == 0) {
            break;
        }
        done += (size_t)n;
    }
    *out_len = done;
    return OK;
}

static enum err write_all(struct disk_file *file, const void *from, size_t len, uint64_t at)
{
    size_t done = 0;
    while (done < len) {
        ssize_t n = pwrite(file->fd, (const char *)from + done, len - done, (off_t)(at + done));
        if (n < 0 && errno == EINTR) {
            continue;
        }
        if (n <= 0) {
            return err_of_errno();
        }
        done += (size_t)n;
    }
    return OK;
}

static enum err posix_write(struct disk_file *file, const void *from, size_t len, uint64_t at)
{
    file->end = 0;
    return set_direct(file, false) ? write_all(file, from, len, at) : ERR_IO;
}

/* Linux says from 6.1 on what O_DIRECT needs (statx(2)). */
static void prepare_appends(struct disk_file *file)
{
    struct statx st;
    bool known = statx(file->fd, "", AT_EMPTY_PATH, STATX_DIOALIGN, &st) == 0 && (st.stx_mask & STATX_DIOALIGN) != 0;
    bool fits = known && st.stx_dio_offset_align <= SECTOR_MAX && st.stx_dio_mem_align <= SECTOR_MAX;
    file->sector = fits && set_direct(file, true) ? st.stx_dio_offset_align : 0;
    file->stage = aligned_alloc(SECTOR_MAX, STAGE_BYTES);
    CHECK(file->stage != NULL);
}

static enum err posix_append(struct disk_file *file, const void *from, size_t len, uint64_t at)
{
    if (file->stage == NULL) {
        prepare_appends(file);
    }
    if (file->sector == 0) {
        return posix_write(file, from, len, at);
    }
    size_t held = at % file->sector, got = held;
    if (held > 0 && file->end != at) {
        TRY(posix_read(file, file->stage, held, at - held, &got));
    }
    TRY(got == held && set_direct(file, true) ? OK : ERR_IO);
    file->end = 0;
    for (size_t done = 0; done < len;) {
        size_t part = len - done < STAGE_BYTES - held ? len - done : STAGE_BYTES - held, used = held + part;
        size_t rest = used % file->sector, zeros = rest == 0 ? 0 : file->sector - rest;
        memcpy(file->stage + held, (const uint8_t *)from + done, part);
        memset(file->stage + used, 0, zeros);
        TRY(write_all(file, file->stage, used + zeros, at + done - held));
        memmove(file->stage, file->stage + used - rest, rest);
        held = rest;
        done += part;
    }
    file->end = at + len;
    return OK;
}

static enum err posix_allocate(struct disk_file *file, uint64_t size)
{
    return fallocate(file->fd, FALLOC_FL_KEEP_SIZE, 0, (off_t)size) == 0 ? OK : err_of_errno();
}

static enum err posix_sync(struct disk_file *file)
{
    return fdatasync(file->fd) == 0 ? OK : err_of_errno();
}

static enum err posix_size(struct disk_file *file, uint64_t *out)
{
    struct stat st;
    if (fstat(file->fd, &st) != 0) {
        return err_of_errno();
    }
    *out = (uint64_t)st.st_size;
    return OK;
}

static enum err posix_remove(struct disk *disk, const char *path)
{
    (void)disk;
    return unlink(path) == 0 ? OK : err_of_errno();
}

static enum err posix_rename(struct disk *disk, const char *from, const char *to)
{
    (void)disk;
    return rename(from, to) == 0 ? OK : err_of_errno();
}

static enum err posix_sync_dir(struct disk *disk, const char *path)
{
    (void)disk;
    int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0) {
        return err_of_errno();
    }
    enum err err = fsync(fd) == 0 ? OK : err_of_errno();
    (void)close(fd);
    return err;
}

static enum err posix_make_dir(struct disk *disk, const char *path)
{
    (void)disk;
    return mkdir(path, 0750) == 0 || errno == EEXIST ? OK : err_of_errno();
}

static enum err posix_space(struct disk *disk, const char *path, uint64_t *out_bytes)
{
    struct statvfs st;
    (void)disk;
    if (statvfs(path, &st) != 0) {
        return err_of_errno();
    }
    *out_bytes = (uint64_t)st.f_bavail * st.f_frsize;
    return OK;
}

static enum err posix_capacity(struct disk *disk, const char *path, uint64_t *out_bytes)
{
    struct statvfs st;
    (void)disk;
    if (statvfs(path, &st) != 0) {
        return err_of_errno();
    }
    *out_bytes = (uint64_t)st.f_blocks * st.f_frsize;
    return OK;
}

DIR *disk_open_dir(const char *path)
{
    int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    DIR *dir = fd < 0 ? NULL : fdopendir(fd);
    if (dir == NULL && fd >= 0) {
        (void)close(fd);
    }
    return dir;
}

static enum err posix_list(struct disk *disk, const char *path, void (*each)(void *ctx, const char *name), void *ctx)
{
    (void)disk;
    DIR *dir = disk_open_dir(path);
    if (dir == NULL) {
        return err_of_errno();
    }
    for (struct dirent *entry = readdir(dir); entry != NULL; entry = readdir(dir)) {
        if (entry->d_name[0] != '.') {
            each(ctx, entry->d_name);
        }
    }
    (void)closedir(dir);
    return OK;
}

struct disk *disk_posix(void)
{
    static struct disk disk = {posix_open,     posix_close, posix_read,   posix_write,    posix_append,
                               posix_sync,     posix_size,  posix_remove, posix_rename,   posix_sync_dir,
                               posix_make_dir, posix_space, posix_list,   posix_capacity, posix_allocate};
    return &disk;
}

void disk_path(const char *dir, const char *name, char *out)
{
    if (snprintf(out, PATH_MAX, "%s/%s", dir, name) >= PATH_MAX) {
        out[0] = 0;
    }
}

bool disk_exists(const char *dir, const char *name)
{
    char path[PATH_MAX];
    disk_path(dir, name, path);
    return access(path, F_OK) == 0;
}

enum err disk_replace(struct disk *disk, const char *dir, const char *name, struct bytes content)
{
    char temporary[PATH_MAX], path[PATH_MAX];
    (void)snprintf(temporary, sizeof temporary, "%s/%s.tmp", dir, name);
    disk_path(dir, name, path);
    struct disk_file *file;
    enum err gone = disk->remove(disk, temporary);
    if (gone != OK && gone != ERR_NOT_FOUND) {
        return gone;
    }
    TRY(disk->open(disk, temporary, true, &file));
    enum err err = disk->write(file, content.ptr, content.len, 0);
    if (err == OK) {
        err = disk->sync(file);
    }
    disk->close(file);
    if (err == OK) {
        err = disk->rename(disk, temporary, path);
    }
    return err == OK ? disk->sync_dir(disk, dir) : err;
}

uint64_t disk_folder_bytes(const char *data, const char *name)
{
    char path[PATH_MAX];
    uint64_t bytes = 0;
    disk_path(data, name, path);
    DIR *dir = disk_open_dir(path);
    if (dir == NULL) {
        return 0;
    }
    for (const struct dirent *entry = readdir(dir); entry != NULL; entry = readdir(dir)) {
        struct stat st;
        if (fstatat(dirfd(dir), entry->d_name, &st, 0) == 0 && S_ISREG(st.st_mode)) {
            bytes += (uint64_t)st.st_size;
        }
    }
    (void)closedir(dir);
    return bytes;
}

static void remove_file(void *ctx, const char *name)
{
    char path[PATH_MAX];
    disk_path(ctx, name, path);
    (void)unlink(path);
}

enum err disk_remove_dir(const char *dir, const char *name)
{
    char path[PATH_MAX];
    disk_path(dir, name, path);
    enum err err = posix_list(NULL, path, remove_file, path);
    return err == ERR_NOT_FOUND || (err == OK && rmdir(path) == 0) ? OK : ERR_IO;
}

enum err disk_load(struct disk *disk, const char *path, size_t max, struct buf *out)
{
    struct disk_file *file;
    uint64_t size;
    TRY(disk->open(disk, path, false, &file));
    enum err err = disk->size(file, &size);
    if (err == OK && size > max) {
        err = ERR_TOO_LARGE;
    }
    if (err == OK) {
        size_t len;
        err = disk->read(file, buf_room(out, (size_t)size), (size_t)size, 0, &len);
        out->len += err == OK ? len : 0;
    }
    disk->close(file);
    return err;
}
