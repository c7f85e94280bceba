/* Aligns reads for O_DIRECT, and falls back to ordinary reads where that is refused. */
#include "storage/uncached.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

enum { ALIGNMENT = 4096 };

enum err uncached_open(const char *path, struct uncached_file *out)
{
    *out = (struct uncached_file){.fd = open(path, O_RDONLY | O_CLOEXEC)};
    if (out->fd >= 0) {
        out->is_direct = fcntl(out->fd, F_SETFL, O_DIRECT) == 0;
        return OK;
    }
    if (errno == EMFILE || errno == ENFILE || errno == ENOMEM) {
        return ERR_OVERLOADED;
    }
    return errno == ENOENT ? ERR_NOT_FOUND : ERR_IO;
}

void uncached_close(struct uncached_file *file)
{
    (void)close(file->fd);
    buf_free(&file->buffer);
}

static ssize_t read_once(struct uncached_file *file, uint8_t *to, size_t len, uint64_t at)
{
    ssize_t n;
    do {
        n = pread(file->fd, to, len, (off_t)at);
    } while (n < 0 && errno == EINTR);
    return n;
}

/* EINVAL: the device wants a coarser alignment, or the previous read has ended at the end of the file. */
static ssize_t read_some(struct uncached_file *file, uint8_t *to, size_t len, uint64_t at)
{
    ssize_t n = read_once(file, to, len, at);
    if (n < 0 && errno == EINVAL && file->is_direct && fcntl(file->fd, F_SETFL, 0) == 0) {
        file->is_direct = false;
        n = read_once(file, to, len, at);
    }
    return n;
}

enum err uncached_read(struct uncached_file *file, uint64_t at, size_t len, struct bytes *out)
{
    size_t skip = at % ALIGNMENT, span = (skip + len + ALIGNMENT - 1) / ALIGNMENT * ALIGNMENT, done = 0;
    uint8_t *to = buf_room(&file->buffer, span + ALIGNMENT);
    to += ALIGNMENT - (uintptr_t)to % ALIGNMENT;
    while (done < skip + len) {
        ssize_t n = read_some(file, to + done, span - done, at - skip + done);
        if (n < 0) {
            return ERR_IO;
        }
        if (n == 0) {
            len = done > skip ? done - skip : 0;
            break;
        }
        done += (size_t)n;
    }
    *out = bytes_of(to + skip, len);
    return OK;
}

void uncached_evict(const char *path)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd >= 0) {
        (void)posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED);
        (void)close(fd);
    }
}
