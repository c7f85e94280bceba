#include "storage/file_bytes.h"

#include <limits.h>

static void path_of(const char *dir, struct id file, char *out)
{
    char name[ID_TEXT_BYTES + 1] = "";
    id_format(file, name);
    disk_path(dir, name, out);
}

enum err file_bytes_write(struct disk *disk, const char *dir, struct id id, uint64_t at, struct bytes part)
{
    char path[PATH_MAX];
    struct disk_file *file;
    path_of(dir, id, path);
    enum err err = disk->open(disk, path, false, &file);
    bool is_new = err == ERR_NOT_FOUND;
    if (is_new) {
        err = disk->open(disk, path, true, &file);
    }
    TRY(err);
    err = disk->write(file, part.ptr, part.len, at);
    err = err == OK ? disk->sync(file) : err;
    disk->close(file);
    /* The write that created the file may have failed before this sync. Every file has a part at 0. */
    return err == OK && (is_new || at == 0) ? disk->sync_dir(disk, dir) : err;
}

enum err file_bytes_read(struct disk *disk, const char *dir, struct id id, uint64_t at, size_t len, struct buf *out)
{
    char path[PATH_MAX];
    struct disk_file *file;
    size_t got = 0;
    path_of(dir, id, path);
    TRY(disk->open(disk, path, false, &file));
    enum err err = disk->read(file, buf_room(out, len), len, at, &got);
    disk->close(file);
    TRY(err);
    out->len += got;
    return got == len ? OK : ERR_NOT_FOUND;
}

enum err file_bytes_size(struct disk *disk, const char *dir, struct id id, uint64_t *out)
{
    char path[PATH_MAX];
    struct disk_file *file;
    path_of(dir, id, path);
    TRY(disk->open(disk, path, false, &file));
    enum err err = disk->size(file, out);
    disk->close(file);
    return err;
}

enum err file_bytes_erase(struct disk *disk, const char *dir, struct id id)
{
    char path[PATH_MAX];
    path_of(dir, id, path);
    enum err err = disk->remove(disk, path);
    return err == ERR_NOT_FOUND ? OK : err;
}

static void add_name(void *ctx, const char *name)
{
    struct id id;
    if (id_parse(bytes_str(name), &id)) {
        buf_add_bytes(ctx, id_bytes(&id));
    }
}

enum err file_bytes_list(struct disk *disk, const char *dir, struct buf *out_ids)
{
    return disk->list(disk, dir, add_name, out_ids);
}
