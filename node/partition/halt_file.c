/* Reads and writes the record of an entry that has crashed the node. */
#include "node/partition/halt_file.h"

#include <inttypes.h>
#include <limits.h>
#include <stdio.h>

#include "node/base/executable.h"
#include "node/base/text.h"
#include "node/core/crash_file.h"
#include "storage/disk.h"

enum { NAME_BYTES = 32 };

bool halt_record_is_exhausted(const struct halt_record *record)
{
    return record->crashes >= CRASHES_MAX && record->build == executable_build_id();
}

static const char *name_of(unsigned partition, char name[NAME_BYTES])
{
    (void)snprintf(name, NAME_BYTES, "halt-%u", partition);
    return name;
}

static struct bytes encode(const struct halt_record *record, char line[CRASH_FILE_LINE_BYTES])
{
    (void)snprintf(line, CRASH_FILE_LINE_BYTES,
                   "version=1 replica=%" PRIu64 " entry=%" PRIu64 " term=%" PRIu64 " build=%" PRIu64 " crashes=%" PRIu64
                   " promised=%" PRIu64,
                   record->replica, record->index, record->term, record->build, record->crashes, record->promised);
    return crash_file_end_line(line);
}

/* Encoding the numbers again checks the version, the names and the checksum. */
static enum err decode(struct bytes text, struct halt_record *out)
{
    char line[CRASH_FILE_LINE_BYTES];
    uint64_t version;
    uint64_t *const numbers[] = {&version,    &out->replica, &out->index,   &out->term,
                                 &out->build, &out->crashes, &out->promised};
    struct bytes rest = text;
    for (size_t i = 0; i < ARRAY_LEN(numbers); i++) {
        if (!text_parse_u64(crash_file_next_value(&rest), numbers[i])) {
            return ERR_CORRUPT;
        }
    }
    return bytes_eq(encode(out, line), text) ? OK : ERR_CORRUPT;
}

enum err halt_file_read(const char *data, unsigned partition, struct halt_record *out)
{
    char name[NAME_BYTES];
    struct buf text = {0};
    *out = (struct halt_record){0};
    enum err err = crash_file_read(data, name_of(partition, name), &text);
    if (err == OK) {
        err = decode(buf_bytes(&text), out);
    }
    buf_free(&text);
    return err == ERR_NOT_FOUND ? OK : err;
}

enum err halt_file_write(const char *data, unsigned partition, const struct halt_record *record)
{
    char name[NAME_BYTES], line[CRASH_FILE_LINE_BYTES];
    return crash_file_replace(data, name_of(partition, name), encode(record, line));
}

enum err halt_file_remove(const char *data, unsigned partition)
{
    char name[NAME_BYTES], path[PATH_MAX];
    struct disk *disk = disk_posix();
    disk_path(data, name_of(partition, name), path);
    TRY(disk->remove(disk, path));
    return disk->sync_dir(disk, data);
}
