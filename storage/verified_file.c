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
#include "storage/run_identity.h"
#include "storage/tree.h"

#define FILE_NAME "verified"
#define STATE_FILE "state/data.mdb"
#define TIME_OF_A_COMMIT UINT64_MAX /* the commit changes the file's time before the hint can follow */

enum { STOP_VERSION = 1, RUN_VERSION = 2, NS_PER_S = 1000000000 };
enum { CRC_BYTES = 4, VERSION_BYTES = 4, NUMBER_BYTES = 8, FINGERPRINT_BYTES = 6 * NUMBER_BYTES };

/* ---- the format ---- */

static size_t encoded_bytes(unsigned partitions)
{
    return CRC_BYTES + VERSION_BYTES + FINGERPRINT_BYTES + (size_t)partitions * 2 * NUMBER_BYTES;
}

static void add_sizes(struct buf *out, const struct state_size *sizes, unsigned partitions)
{
    for (unsigned p = 0; p < partitions; p++) {
        buf_add_be(out, NUMBER_BYTES, sizes[p].live);
        buf_add_be(out, NUMBER_BYTES, sizes[p].staged);
    }
}

/* Skips so many partitions' sizes. */
static struct state_size *get_sizes(struct bytes content, unsigned skipped, unsigned partitions)
{
    struct state_size *sizes = mem_zalloc(partitions * sizeof *sizes);
    for (unsigned p = 0; p < partitions; p++) {
        const uint8_t *at = content.ptr + encoded_bytes(skipped + p);
        sizes[p].live = get_be(at, NUMBER_BYTES);
        sizes[p].staged = get_be(at + NUMBER_BYTES, NUMBER_BYTES);
    }
    return sizes;
}

static uint32_t checksum(struct bytes content)
{
    return crc32c(0, content.ptr + CRC_BYTES, content.len - CRC_BYTES);
}

void verified_file_encode(const struct state_fingerprint *fingerprint, const struct state_size *sizes,
                          unsigned partitions, struct buf *out)
{
    buf_add_be(out, CRC_BYTES, 0);
    buf_add_be(out, VERSION_BYTES, STOP_VERSION);
    buf_add_be(out, NUMBER_BYTES, fingerprint->txn);
    buf_add_be(out, NUMBER_BYTES, fingerprint->file_bytes);
    buf_add_be(out, NUMBER_BYTES, fingerprint->inode);
    buf_add_be(out, NUMBER_BYTES, fingerprint->modified_ns);
    buf_add_be(out, NUMBER_BYTES, fingerprint->meta_pages_crc);
    buf_add_be(out, NUMBER_BYTES, fingerprint->free_list_crc);
    add_sizes(out, sizes, partitions);
    put_be(out->ptr, CRC_BYTES, checksum(buf_bytes(out)));
}

/* Encoding the sizes again compares the checksum, the version and the fingerprint in one step. */
struct state_size *verified_file_decode(struct bytes content, const struct state_fingerprint *fingerprint,
                                        unsigned partitions)
{
    if (content.len != encoded_bytes(partitions)) {
        return NULL;
    }
    struct state_size *sizes = get_sizes(content, 0, partitions);
    struct buf expected = {0};
    verified_file_encode(fingerprint, sizes, partitions, &expected);
    if (!bytes_eq(content, buf_bytes(&expected))) {
        free(sizes);
        sizes = NULL;
    }
    buf_free(&expected);
    return sizes;
}

void verified_file_encode_run(const struct run_fingerprint *fingerprint, const struct state_size *sizes,
                              const struct state_size *next_sizes, unsigned partitions, struct buf *out)
{
    buf_add_be(out, CRC_BYTES, 0);
    buf_add_be(out, VERSION_BYTES, RUN_VERSION);
    buf_add_be(out, NUMBER_BYTES, fingerprint->boot_crc);
    buf_add_be(out, NUMBER_BYTES, fingerprint->inode);
    buf_add_be(out, NUMBER_BYTES, fingerprint->txn);
    buf_add_be(out, NUMBER_BYTES, fingerprint->meta_pages_crc);
    buf_add_be(out, NUMBER_BYTES, fingerprint->free_list_sum);
    buf_add_be(out, NUMBER_BYTES, next_sizes == NULL ? fingerprint->modified_ns : TIME_OF_A_COMMIT);
    add_sizes(out, sizes, partitions);
    add_sizes(out, next_sizes == NULL ? sizes : next_sizes, partitions);
    put_be(out->ptr, CRC_BYTES, checksum(buf_bytes(out)));
}

static uint64_t take_number(const uint8_t **at)
{
    *at += NUMBER_BYTES;
    return get_be(*at - NUMBER_BYTES, NUMBER_BYTES);
}

/* A kill in the microseconds after a commit leaves a transaction without checksums. The quick check still verifies the
 * structure of its meta pages and its free list. */
struct state_size *verified_file_decode_run(struct bytes content, const struct run_fingerprint *fingerprint,
                                            unsigned partitions)
{
    if (content.len != encoded_bytes(2 * partitions) || get_be(content.ptr, CRC_BYTES) != checksum(content) ||
        get_be(content.ptr + CRC_BYTES, VERSION_BYTES) != RUN_VERSION) {
        return NULL;
    }
    const uint8_t *at = content.ptr + CRC_BYTES + VERSION_BYTES;
    struct run_fingerprint saved;
    saved.boot_crc = take_number(&at);
    saved.inode = take_number(&at);
    saved.txn = take_number(&at);
    saved.meta_pages_crc = take_number(&at);
    saved.free_list_sum = take_number(&at);
    saved.modified_ns = take_number(&at);
    bool was_committing = saved.modified_ns == TIME_OF_A_COMMIT;
    if (saved.boot_crc != fingerprint->boot_crc || saved.inode != fingerprint->inode) {
        return NULL;
    }
    if (was_committing && saved.txn + 1 == fingerprint->txn) {
        return get_sizes(content, partitions, partitions);
    }
    bool is_same = saved.txn == fingerprint->txn && saved.meta_pages_crc == fingerprint->meta_pages_crc &&
                   saved.free_list_sum == fingerprint->free_list_sum &&
                   (was_committing || saved.modified_ns == fingerprint->modified_ns);
    return is_same ? get_sizes(content, 0, partitions) : NULL;
}

/* ---- the fingerprint ---- */

enum err verified_file_boot_crc(const char *data, uint64_t *out)
{
    struct buf identity = {0};
    enum err err = durable_run_identity(data, &identity);
    if (err == OK) {
        *out = crc32c(0, identity.ptr, identity.len);
    }
    buf_free(&identity);
    return err;
}

static enum err identify(int fd, struct stat *out_file, struct run_fingerprint *out)
{
    uint8_t metas[2 * TREE_PAGE_BYTES];
    if (fstat(fd, out_file) != 0 || pread(fd, metas, sizeof metas, 0) != (ssize_t)sizeof metas) {
        return ERR_IO;
    }
    out->inode = out_file->st_ino;
    out->modified_ns = (uint64_t)out_file->st_mtim.tv_sec * NS_PER_S + (uint64_t)out_file->st_mtim.tv_nsec;
    out->meta_pages_crc = crc32c(0, metas, sizeof metas);
    return OK;
}

enum err verified_file_identify(int fd, struct run_fingerprint *out)
{
    struct stat file;
    return identify(fd, &file, out);
}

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
static enum err take_fingerprint(const char *data, struct state_fingerprint *out, struct run_fingerprint *out_run)
{
    char path[PATH_MAX];
    struct stat file;
    struct tree_stats stats;
    bool is_corrupt = false;
    disk_path(data, STATE_FILE, path);
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
        return ERR_IO;
    }
    enum err err = identify(fd, &file, out_run);
    (void)close(fd);
    TRY(err);
    TRY(verified_file_boot_crc(data, &out_run->boot_crc));
    TRY(tree_walk(path, &(struct tree_visit){.fault = note_fault, .ctx = &is_corrupt, .wants = wants_no_rows}, &stats));
    *out = (struct state_fingerprint){.txn = stats.txn,
                                      .file_bytes = (uint64_t)file.st_size,
                                      .inode = file.st_ino,
                                      .modified_ns = out_run->modified_ns,
                                      .meta_pages_crc = out_run->meta_pages_crc,
                                      .free_list_crc = stats.free_list_crc};
    out_run->txn = stats.txn;
    out_run->free_list_sum = stats.free_list_sum;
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
    struct run_fingerprint run;
    struct buf content = {0};
    char dir[PATH_MAX];
    TRY(take_fingerprint(data, &fingerprint, &run));
    verified_file_encode(&fingerprint, state_stored_sizes(state), partitions, &content);
    disk_path(data, "state", dir);
    enum err err = disk_replace(disk_posix(), dir, FILE_NAME, buf_bytes(&content));
    buf_free(&content);
    return err;
}

enum err verified_file_remove(const char *data)
{
    struct disk *disk = disk_posix();
    char path[PATH_MAX];
    if (!disk_exists(data, VERIFIED_FILE)) {
        return OK;
    }
    disk_path(data, VERIFIED_FILE, path);
    TRY(disk->remove(disk, path));
    disk_path(data, "state", path);
    return disk->sync_dir(disk, path);
}

struct state_size *verified_file_take(const char *data, unsigned partitions)
{
    struct state_fingerprint fingerprint;
    struct run_fingerprint run;
    struct state_size *sizes = NULL;
    struct buf content = {0};
    char path[PATH_MAX];
    disk_path(data, VERIFIED_FILE, path);
    enum err err = disk_load(disk_posix(), path, encoded_bytes(2 * partitions), &content);
    if (verified_file_remove(data) == OK && err == OK && take_fingerprint(data, &fingerprint, &run) == OK) {
        sizes = verified_file_decode(buf_bytes(&content), &fingerprint, partitions);
        if (sizes == NULL) {
            sizes = verified_file_decode_run(buf_bytes(&content), &run, partitions);
        }
    }
    buf_free(&content);
    return sizes;
}
