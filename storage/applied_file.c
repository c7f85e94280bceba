/* Encodes and decodes DIR/state/applied. */
#include "storage/applied_file.h"

#include <limits.h>

#include "node/base/crc32c.h"
#include "node/base/endian.h"

enum { APPLIED_FILE_VERSION = 1 };
enum { CRC_BYTES = 4, VERSION_BYTES = 4, NUMBER_BYTES = 8, POSITION_BYTES = 5 * NUMBER_BYTES };

static uint32_t checksum(const struct buf *file)
{
    return crc32c(0, file->ptr + CRC_BYTES, file->len - CRC_BYTES);
}

enum err applied_file_write(const char *data, uint64_t txn, const struct applied_position *positions,
                            unsigned partitions)
{
    struct disk *disk = disk_posix();
    struct disk_file *file;
    struct buf content = {0};
    char path[PATH_MAX];
    disk_path(data, APPLIED_FILE, path);
    TRY(disk->open(disk, path, true, &file));
    buf_add_be(&content, CRC_BYTES, 0);
    buf_add_be(&content, VERSION_BYTES, APPLIED_FILE_VERSION);
    buf_add_be(&content, NUMBER_BYTES, txn);
    for (unsigned p = 0; p < partitions; p++) {
        buf_add_be(&content, NUMBER_BYTES, positions[p].index);
        buf_add_be(&content, NUMBER_BYTES, positions[p].term);
        buf_add_be(&content, NUMBER_BYTES, positions[p].flushed_index);
        buf_add_be(&content, NUMBER_BYTES, positions[p].flushed_term);
        buf_add_be(&content, NUMBER_BYTES, positions[p].synced_index);
    }
    put_be(content.ptr, CRC_BYTES, checksum(&content));
    enum err err = disk->write(file, content.ptr, content.len, 0);
    disk->close(file);
    buf_free(&content);
    return err;
}

void applied_file_remove(const char *data)
{
    char path[PATH_MAX];
    disk_path(data, APPLIED_FILE, path);
    (void)disk_posix()->remove(disk_posix(), path);
}

static uint64_t take_number(const uint8_t **at)
{
    *at += NUMBER_BYTES;
    return get_be(*at - NUMBER_BYTES, NUMBER_BYTES);
}

struct applied_position *applied_file_read(const char *data, unsigned partitions, uint64_t *out_txn)
{
    struct applied_position *positions = mem_zalloc(partitions * sizeof *positions);
    size_t size = CRC_BYTES + VERSION_BYTES + NUMBER_BYTES + (size_t)partitions * POSITION_BYTES;
    struct buf content = {0};
    char path[PATH_MAX];
    disk_path(data, APPLIED_FILE, path);
    *out_txn = 0;
    if (disk_load(disk_posix(), path, size, &content) == OK && content.len == size &&
        get_be(content.ptr, CRC_BYTES) == checksum(&content) &&
        get_be(content.ptr + CRC_BYTES, VERSION_BYTES) == APPLIED_FILE_VERSION) {
        const uint8_t *at = content.ptr + CRC_BYTES + VERSION_BYTES;
        *out_txn = take_number(&at);
        for (unsigned p = 0; p < partitions; p++) {
            positions[p].index = take_number(&at);
            positions[p].term = take_number(&at);
            positions[p].flushed_index = take_number(&at);
            positions[p].flushed_term = take_number(&at);
            positions[p].synced_index = take_number(&at);
        }
    }
    buf_free(&content);
    return positions;
}
