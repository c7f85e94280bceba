#include "node/backup/backup_files.h"

#include <time.h>

#include "actors/files/files.h"
#include "node/base/clock.h"
#include "node/base/limits.h"
#include "node/base/walk.h"
#include "storage/file_bytes.h"

enum { LOOK_MS = 200, PATIENCE_MS = 5000 };

/* Only looks at its size. */
static bool seems_whole(const char *dir, const struct file *file)
{
    uint64_t size = 0;
    return file->size == 0 ||
           (file_bytes_size(disk_posix(), dir, file->id, &size) == OK && size >= (uint64_t)file->size);
}

/* Its size does not tell: who asks for a range brings that part here, and none of those before it. */
static bool is_whole(const char *dir, const struct file *file)
{
    struct stored_part part;
    struct buf bytes = {0};
    uint64_t at = 0;
    bool whole = true;
    for (size_t i = 0; i + sizeof part <= file->parts.len && whole; i += sizeof part) {
        memcpy(&part, file->parts.ptr + i, sizeof part);
        bytes.len = 0;
        whole = file_bytes_read(disk_posix(), dir, file->id, at, part.len, &bytes) == OK;
        struct digest digest = digest_of(id_bytes(&file->id), buf_bytes(&bytes));
        whole = whole && memcmp(&digest, &part.digest, sizeof digest) == 0;
        at += part.len;
    }
    buf_free(&bytes);
    return whole;
}

/* Appends the ids of the files that fail the test. Uploads that are not finished are left out. */
static enum err find_lacking(struct state_reader *reader, const struct backup_manifest *manifest,
                             bool (*has)(const char *dir, const struct file *file), struct buf *out_ids)
{
    for (unsigned p = 1; p < manifest->partitions; p++) {
        struct walk walk = walk_of(state_reader_rows(reader, p), TABLE_FILE, BYTES_NONE);
        struct bytes key, packed;
        enum err err;
        while ((err = walk_next(&walk, &key, &packed)) == OK) {
            struct file file = {0};
            TRY(field_unpack(file_fields, packed, &file));
            if (!FILE_HAS(&file, received) && !has(manifest->files, &file)) {
                buf_add_bytes(out_ids, id_bytes(&file.id));
            }
        }
        TRY(err == ERR_NOT_FOUND ? OK : err);
    }
    return OK;
}

/* 0 also if the state cannot be read: the backup itself will say so. */
static size_t count_now(struct state *state, const struct backup_manifest *manifest)
{
    struct state_reader *reader;
    struct buf ids = {0};
    if (state_reader_new(state, &reader) != OK) {
        return 0;
    }
    bool good = state_reader_renew(reader) == OK && find_lacking(reader, manifest, seems_whole, &ids) == OK;
    size_t count = good ? ids.len / sizeof(struct id) : 0;
    state_reader_free(reader);
    buf_free(&ids);
    return count;
}

void backup_files_wait(struct state *state, const struct backup_manifest *manifest)
{
    size_t fewest = count_now(state, manifest);
    if (fewest > 0) {
        (void)printf("waiting for uploaded files that the node has not copied yet: %zu\n", fewest);
        (void)fflush(stdout);
    }
    int64_t until_ms = clock_boot_ms(clock_system()) + PATIENCE_MS;
    while (fewest > 0 && clock_boot_ms(clock_system()) < until_ms) {
        (void)nanosleep(&(struct timespec){.tv_nsec = LOOK_MS * 1000000L}, NULL);
        size_t lacking = count_now(state, manifest);
        if (lacking < fewest) {
            fewest = lacking;
            until_ms = clock_boot_ms(clock_system()) + PATIENCE_MS;
        }
    }
}

/* Nobody misses the files that were deleted since the backup began. */
static enum err count_wanted(struct state *state, struct bytes ids, uint64_t *out)
{
    struct state_reader *reader;
    TRY(state_reader_new(state, &reader));
    enum err err = state_reader_renew(reader);
    *out = 0;
    for (size_t at = 0; at < ids.len && err == OK; at += sizeof(struct id)) {
        struct file file;
        struct id id;
        memcpy(id.b, ids.ptr + at, sizeof id.b);
        *out += file_find(state_reader_rows(reader, id_partition(id)), id, &file) != ERR_NOT_FOUND;
    }
    state_reader_free(reader);
    return err;
}

enum err backup_files_lacking(struct state *state, struct state_reader *reader, const struct backup_manifest *manifest,
                              void (*request_flush)(const void *ctx), const void *ctx, uint64_t *out)
{
    struct buf ids = {0};
    enum err err = find_lacking(reader, manifest, is_whole, &ids);
    err = err == OK ? count_wanted(state, buf_bytes(&ids), out) : err;
    /* The node may erase a file's bytes before it commits the deletion. */
    if (err == OK && *out > 0) {
        request_flush(ctx);
    }
    for (int ms = 0; err == OK && *out > 0 && ms < 4 * LIMIT_APPLY_MS; ms += LOOK_MS) {
        (void)nanosleep(&(struct timespec){.tv_nsec = LOOK_MS * 1000000L}, NULL);
        err = count_wanted(state, buf_bytes(&ids), out);
    }
    buf_free(&ids);
    return err;
}

uint64_t backup_files_bytes(const char *dir)
{
    struct buf ids = {0};
    uint64_t all = 0, size;
    enum err err = file_bytes_list(disk_posix(), dir, &ids);
    for (size_t at = 0; at + sizeof(struct id) <= ids.len && err == OK; at += sizeof(struct id)) {
        struct id file;
        memcpy(file.b, ids.ptr + at, sizeof file.b);
        all += file_bytes_size(disk_posix(), dir, file, &size) == OK ? size : 0;
    }
    buf_free(&ids);
    return all;
}
