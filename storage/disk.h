/* The file system as the log sees it: a small table of functions, with which tests and the simulator can drop, tear
 * and fail data that was written and not synced. Calls block. Only one thread at a time may use a file. */
#ifndef BELFRY_STORAGE_DISK_H
#define BELFRY_STORAGE_DISK_H

#include <dirent.h>

#include "node/base/bytes.h"
#include "node/base/err.h"

struct disk_file;

struct disk {
    /* Opens for reading and writing, creating when create is set. ERR_NOT_FOUND, ERR_IO. */
    enum err (*open)(struct disk *disk, const char *path, bool create, struct disk_file **out);
    void (*close)(struct disk_file *file);
    /* Reads up to len bytes; *out_len is smaller only at the end of the file. */
    enum err (*read)(struct disk_file *file, void *to, size_t len, uint64_t at, size_t *out_len);
    /* Writes all of it. ERR_DISK_FULL, ERR_IO. */
    enum err (*write)(struct disk_file *file, const void *from, size_t len, uint64_t at);
    /* As write, for a file whose bytes from `at` on may become zeros, and whose size is a multiple of 4,096 after it.
     * Where the file system allows, the bytes go past the page cache (O_DIRECT), in whole sectors: a sync of a few
     * hundred bytes then takes one or two sectors to the disk, not pages. It still needs a sync. */
    enum err (*append)(struct disk_file *file, const void *from, size_t len, uint64_t at);
    enum err (*sync)(struct disk_file *file); /* fdatasync */
    enum err (*size)(struct disk_file *file, uint64_t *out);
    enum err (*remove)(struct disk *disk, const char *path);
    enum err (*rename)(struct disk *disk, const char *from, const char *to);
    enum err (*sync_dir)(struct disk *disk, const char *path);
    enum err (*make_dir)(struct disk *disk, const char *path); /* OK when it is there */
    /* Bytes that can still be written in the file system of path. */
    enum err (*space)(struct disk *disk, const char *path, uint64_t *out_bytes);
    /* Calls each with every name in the directory, in no order. */
    enum err (*list)(struct disk *disk, const char *path, void (*each)(void *ctx, const char *name), void *ctx);
    /* Bytes of the whole file system of path. */
    enum err (*capacity)(struct disk *disk, const char *path, uint64_t *out_bytes);
    /* Reserves blocks for the first `size` bytes of an empty file, which stays empty. May be NULL. ERR_DISK_FULL;
     * ERR_IO, also if the file system cannot do it. */
    enum err (*allocate)(struct disk_file *file, uint64_t size);
};

/* The machine's file system. */
struct disk *disk_posix(void);
/* opendir, in a way that detectors of data races can follow: the directory's number may have been a socket's before.
 * NULL: errno says why. */
DIR *disk_open_dir(const char *path);
/* "dir/name"; out has PATH_MAX bytes. What is longer is "", which no file is called. */
void disk_path(const char *dir, const char *name, char *out);
/* Whether "dir/name" exists in the machine's file system. */
bool disk_exists(const char *dir, const char *name);
/* The total size of the files in "data/name". */
uint64_t disk_folder_bytes(const char *data, const char *name);

/* Writes a small file so that after a crash it is either the old or the new one:
 * temporary file, sync, rename, sync of the directory. */
enum err disk_replace(struct disk *disk, const char *dir, const char *name, struct bytes content) MUST_USE;
/* Of the machine's file system: removes a directory and the files in it; OK when it is not there. ERR_IO. */
enum err disk_remove_dir(const char *dir, const char *name);
/* Reads a small file of at most max bytes. ERR_NOT_FOUND, ERR_TOO_LARGE, ERR_IO. */
enum err disk_load(struct disk *disk, const char *path, size_t max, struct buf *out) MUST_USE;

#endif
