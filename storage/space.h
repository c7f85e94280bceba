/* Room on the disk. Below a watermark the node admits only commands that free space. A spare file of a few MiB is
 * given back when others have filled the disk to the last byte, so that deletions, votes and durable points can still
 * be written. Its first blocks stay until the next start, which must write a few small files. For one thread. */
#ifndef BELFRY_STORAGE_SPACE_H
#define BELFRY_STORAGE_SPACE_H

#include "node/base/bytes.h"
#include "node/base/err.h"

struct space {
    const char *dir;
    uint64_t low_bytes; /* the watermark */
    bool spared;        /* the whole spare file is there */
    bool has_start_blocks;
    uint64_t free_bytes; /* at the last look */
};

/* Before a start: what a spare file held is free for it. */
void space_release(const char *dir);
void space_init(struct space *space, const char *dir, uint64_t low_bytes);
/* Looks again, and makes or gives back the spare file. True: there is too little room. */
bool space_is_low(struct space *space);

#endif
