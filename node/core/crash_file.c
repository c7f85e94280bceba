/* Writes a file from a signal handler, and reads it at the next start. */
#include "node/core/crash_file.h"

#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <unistd.h>

#include "node/base/crc32c.h"
#include "node/base/text_file.h"
#include "storage/disk.h"

enum { FILE_BYTES_MAX = 1 << 20 };

struct bytes crash_file_end_line(char line[CRASH_FILE_LINE_BYTES])
{
    size_t len = strlen(line);
    (void)snprintf(line + len, CRASH_FILE_LINE_BYTES - len, " crc32c=%08" PRIx32 "\n", crc32c(0, line, len));
    return bytes_str(line);
}

static enum err write_and_sync(const char *path, int flags, struct bytes text)
{
    int fd = open(path, flags | O_CLOEXEC, 0600);
    if (fd < 0) {
        return ERR_IO;
    }
    bool is_done = (text.len == 0 || pwrite(fd, text.ptr, text.len, 0) == (ssize_t)text.len) && fsync(fd) == 0;
    (void)close(fd);
    return is_done ? OK : ERR_IO;
}

/* As disk_replace, which allocates. */
enum err crash_file_replace(const char *data, const char *name, struct bytes text)
{
    char path[PATH_MAX], staged[PATH_MAX + sizeof ".tmp"];
    disk_path(data, name, path);
    (void)snprintf(staged, sizeof staged, "%s.tmp", path);
    TRY(write_and_sync(staged, O_WRONLY | O_CREAT | O_TRUNC, text));
    return rename(staged, path) == 0 ? write_and_sync(data, O_RDONLY | O_DIRECTORY, BYTES_NONE) : ERR_IO;
}

enum err crash_file_read(const char *data, const char *name, struct buf *out)
{
    char path[PATH_MAX], why[TEXT_FILE_WHY_BYTES];
    struct buf text = {0};
    disk_path(data, name, path);
    enum err err = text_file_read(path, FILE_BYTES_MAX, TEXT_FILE_ANY_BYTES, &text, why, sizeof why);
    for (struct bytes rest = buf_bytes(&text), line; text_file_next_line(&rest, &line);) {
        if (bytes_trim(line).len > 0) {
            buf_add_bytes(out, bytes_trim(line));
            buf_add_char(out, '\n');
        }
    }
    buf_free(&text);
    return err == ERR_TOO_LARGE ? ERR_CORRUPT : err;
}

struct bytes crash_file_next_value(struct bytes *rest)
{
    (void)bytes_cut(rest, '=');
    return bytes_cut(rest, ' ');
}
