/* Reads and writes the record of an entry that has crashed the node. */
#include "node/partition/halt_file.h"

#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <unistd.h>

#include "node/base/crc32c.h"
#include "node/base/executable.h"
#include "node/base/text.h"
#include "storage/disk.h"

enum { CRASHES_MAX = 2, NAME_BYTES = 32, LINE_BYTES = 256 };

bool halt_record_is_exhausted(const struct halt_record *record)
{
    return record->crashes >= CRASHES_MAX && record->build == executable_build_id();
}

static void path_of(const char *data, unsigned partition, const char *suffix, char out[PATH_MAX])
{
    char name[NAME_BYTES];
    (void)snprintf(name, sizeof name, "halt-%u%s", partition, suffix);
    disk_path(data, name, out);
}

static struct bytes encode(const struct halt_record *record, char line[LINE_BYTES])
{
    size_t len = (size_t)snprintf(line, LINE_BYTES,
                                  "version=1 replica=%" PRIu64 " entry=%" PRIu64 " term=%" PRIu64 " build=%" PRIu64
                                  " crashes=%" PRIu64 " promised=%" PRIu64,
                                  record->replica, record->index, record->term, record->build, record->crashes,
                                  record->promised);
    (void)snprintf(line + len, LINE_BYTES - len, " crc32c=%08" PRIx32 "\n", crc32c(0, line, len));
    return bytes_str(line);
}

/* Encoding the numbers again checks the version, the names and the checksum. */
static enum err decode(struct bytes text, struct halt_record *out)
{
    char line[LINE_BYTES];
    uint64_t version;
    uint64_t *const numbers[] = {&version,    &out->replica, &out->index,   &out->term,
                                 &out->build, &out->crashes, &out->promised};
    struct bytes rest = text;
    for (size_t i = 0; i < ARRAY_LEN(numbers); i++) {
        (void)bytes_cut(&rest, '=');
        if (!text_parse_u64(bytes_cut(&rest, ' '), numbers[i])) {
            return ERR_CORRUPT;
        }
    }
    return bytes_eq(encode(out, line), text) ? OK : ERR_CORRUPT;
}

enum err halt_file_read(const char *data, unsigned partition, struct halt_record *out)
{
    char path[PATH_MAX];
    struct buf text = {0};
    *out = (struct halt_record){0};
    path_of(data, partition, "", path);
    enum err err = disk_load(disk_posix(), path, LINE_BYTES, &text);
    if (err == OK) {
        err = decode(buf_bytes(&text), out);
    } else if (err == ERR_TOO_LARGE) {
        err = ERR_CORRUPT;
    }
    buf_free(&text);
    return err == ERR_NOT_FOUND ? OK : err;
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
enum err halt_file_write(const char *data, unsigned partition, const struct halt_record *record)
{
    char path[PATH_MAX], staged[PATH_MAX], line[LINE_BYTES];
    path_of(data, partition, "", path);
    path_of(data, partition, ".tmp", staged);
    TRY(write_and_sync(staged, O_WRONLY | O_CREAT | O_TRUNC, encode(record, line)));
    return rename(staged, path) == 0 ? write_and_sync(data, O_RDONLY | O_DIRECTORY, BYTES_NONE) : ERR_IO;
}

enum err halt_file_remove(const char *data, unsigned partition)
{
    char path[PATH_MAX];
    struct disk *disk = disk_posix();
    path_of(data, partition, "", path);
    TRY(disk->remove(disk, path));
    return disk->sync_dir(disk, data);
}
