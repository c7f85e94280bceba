/* Reads a file past the page cache (O_DIRECT), where the file system allows it. A good copy in the cache then hides no
 * bad sector, and the reads evict nothing. Calls block; one thread at a time may use a file. */
#ifndef BELFRY_STORAGE_UNCACHED_H
#define BELFRY_STORAGE_UNCACHED_H

#include "node/base/bytes.h"
#include "node/base/err.h"

struct uncached_file {
    int fd;
    bool is_direct;
    struct buf buffer;
};

/* Errors: ERR_NOT_FOUND, ERR_OVERLOADED (no descriptor or memory is left), ERR_IO. */
enum err uncached_open(const char *path, struct uncached_file *out) MUST_USE;
void uncached_close(struct uncached_file *file);
/* Returns fewer than `len` bytes only at the end of the file. They are valid until the next call. Errors: ERR_IO, and
 * errno says why. */
enum err uncached_read(struct uncached_file *file, uint64_t at, size_t len, struct bytes *out) MUST_USE;
/* Evicts the file's clean, unmapped pages from the cache, so that ordinary reads see what the disk holds. */
void uncached_evict(const char *path);

#endif
