/* Takes the state file's fingerprint, and writes and reads DIR/state/verified. */
#include "storage/verified_file.h"

#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/base/crc32c.h"
#include "node/base/endian.h"
#include "storage/disk.h"
#include "storage/tree.h"

#define FILE_NAME "verified"
#define STATE_FILE "state/data.mdb"

enum { VERIFIED_FILE_VERSION = 1, NS_PER_S = 1000000000 };
enum { CRC_BYTES = 4, VERSION_BYTES = 4, NUMBER_BYTES = 8, FINGERPRINT_BYTES = 6 * NUMBER_BYTES };

/* ---- the format ---- */

static size_t encoded_bytes(unsigned partitions)
{
    return CRC_BYTES + VERSION_BYTES + FINGERPRINT_BYTES + (size_t)partitions * 2 * NUMBER_BYTES;
}

void verified_file_encode(const struct state_fingerprint *fingerprint, const struct state_size *sizes,
                          unsigned partitions, struct buf *out)
{
    buf_add_be(out, CRC_BYTES, 0);
    buf_add_be(out, VERSION_BYTES, VERIFIED_FILE_VERSION);
    buf_add_be(out, NUMBER_BYTES, fingerprint->txn);
    buf_add_be(out, NUMBER_BYTES, fingerprint->file_bytes);
    buf_add_be(out, NUMBER_BYTES, fingerprint->inode);
    buf_add_be(out, NUMBER_BYTES, fingerprint->modified_ns);
    buf_add_be(out, NUMBER_BYTES, fingerprint->meta_pages_crc);
    buf_add_be(out, NUMBER_BYTES, fingerprint->free_list_crc);
    for (unsigned p = 0; p < partitions; p++) {
        buf_add_be(out, NUMBER_BYTES, sizes[p].live);
        buf_add_be(out, NUMBER_BYTES, sizes[p].staged);
    }
    put_be(out->ptr, CRC_BYTES, crc32c(0, out->ptr + CRC_BYTES, out->len - CRC_BYTES));
}

/* Encoding the sizes again compares the checksum, the version and the fingerprint in one step. */
struct state_size *verified_file_decode(struct bytes content, const struct state_fingerprint *fingerprint,
                                        unsigned partitions)
{
    if (content.len != encoded_bytes(partitions)) {
        return NULL;
    }
    struct state_size *sizes = mem_zalloc(partitions * sizeof *sizes);
    struct buf expected = {0};
    for (unsigned p = 0; p < partitions; p++) {
        const uint8_t *at = content.ptr + encoded_bytes(p);
        sizes[p].live = get_be(at, NUMBER_BYTES);
        sizes[p].staged = get_be(at + NUMBER_BYTES, NUMBER_BYTES);
    }
    verified_file_encode(fingerprint, sizes, partitions, &expected);
    if (!bytes_eq(content, buf_bytes(&expected))) {
        free(sizes);
        sizes = NULL;
    }
    buf_free(&expected);
    return sizes;
}

/* ---- the fingerprint ---- */

static bool wants_no_rows(struct bytes from, struct bytes to)
{
    (void)from;
    (void)to;
    return false;
}

static void note_fault(void *ctx, const char *text)
{
    (void)text;
    *(bool *)ctx = true;
}

/* It leaves out the change time and the device, which can differ with each mount of a container's volume. */
static enum err take_fingerprint(const char *data, struct state_fingerprint *out)
{
    char path[PATH_MAX];
    uint8_t metas[2 * TREE_PAGE_BYTES];
    struct stat file;
    struct tree_stats stats;
    bool is_corrupt = false;
    disk_path(data, STATE_FILE, path);
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
        return ERR_IO;
    }
    bool is_read = fstat(fd, &file) == 0 && pread(fd, metas, sizeof metas, 0) == (ssize_t)sizeof metas;
    (void)close(fd);
    if (!is_read) {
        return ERR_IO;
    }
    TRY(tree_walk(path, &(struct tree_visit){.fault = note_fault, .ctx = &is_corrupt, .wants = wants_no_rows}, &stats));
    uint64_t modified_ns = (uint64_t)file.st_mtim.tv_sec * NS_PER_S + (uint64_t)file.st_mtim.tv_nsec;
    *out = (struct state_fingerprint){.txn = stats.txn,
                                      .file_bytes = (uint64_t)file.st_size,
                                      .inode = file.st_ino,
                                      .modified_ns = modified_ns,
                                      .meta_pages_crc = crc32c(0, metas, sizeof metas),
                                      .free_list_crc = stats.free_list_crc};
    return is_corrupt ? ERR_CORRUPT : OK;
}

/* ---- the file ---- */

bool verified_file_is_needed(const char *data, uint64_t memory_bytes)
{
    char path[PATH_MAX];
    struct stat file;
    disk_path(data, STATE_FILE, path);
    return stat(path, &file) == 0 && (uint64_t)file.st_size > memory_bytes;
}

enum err verified_file_write(const char *data, const struct state *state, unsigned partitions)
{
    struct state_fingerprint fingerprint;
    struct buf content = {0};
    char dir[PATH_MAX];
    TRY(take_fingerprint(data, &fingerprint));
    struct state_size *sizes = mem_alloc(partitions * sizeof *sizes);
    for (unsigned p = 0; p < partitions; p++) {
        sizes[p] = state_size(state, p);
    }
    verified_file_encode(&fingerprint, sizes, partitions, &content);
    disk_path(data, "state", dir);
    enum err err = disk_replace(disk_posix(), dir, FILE_NAME, buf_bytes(&content));
    buf_free(&content);
    free(sizes);
    return err;
}

struct state_size *verified_file_take(const char *data, unsigned partitions)
{
    struct disk *disk = disk_posix();
    struct state_fingerprint fingerprint;
    struct state_size *sizes = NULL;
    struct buf content = {0};
    char dir[PATH_MAX], path[PATH_MAX];
    disk_path(data, "state", dir);
    disk_path(dir, FILE_NAME, path);
    enum err err = disk_load(disk, path, encoded_bytes(partitions), &content);
    bool is_deleted = err != ERR_NOT_FOUND && disk->remove(disk, path) == OK && disk->sync_dir(disk, dir) == OK;
    if (err == OK && is_deleted && take_fingerprint(data, &fingerprint) == OK) {
        sizes = verified_file_decode(buf_bytes(&content), &fingerprint, partitions);
    }
    buf_free(&content);
    return sizes;
}
