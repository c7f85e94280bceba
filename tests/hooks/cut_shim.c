/* A preloaded library that stops a request between two of its commands, in any release (tools/lib/harness/cuts.py).
 *
 * The nodes of a cluster share the file CUT_FILE, in which they list each command when it is first written to a log.
 * A write that has the command number `hold_from`, or a later one, is carried out but does not return. So that command
 * survives a kill, yet nobody has seen it committed, and its procedure has taken no further step. */
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cluster/raft_group.h"
#include "storage/record.h"

enum { COMMANDS_MAX = 1024, POLL_US = 1000 };

struct cut_file {
    _Atomic uint32_t hold_from; /* counted from 1; 0: commands are not listed */
    uint32_t reserved;
    _Atomic uint64_t commands[COMMANDS_MAX]; /* from the lowest bit: kind (8), op (8), partition (16), index (32) */
    uint8_t is_ignored[256][256];            /* by kind and op */
};

static struct cut_file *cut;

__attribute__((constructor)) static void map_file(void)
{
    const char *path = getenv("CUT_FILE");
    int fd = path == NULL ? -1 : open(path, O_RDWR | O_CLOEXEC);
    if (fd >= 0) {
        void *mapped = mmap(NULL, sizeof *cut, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
        cut = mapped == MAP_FAILED ? NULL : mapped;
        (void)close(fd);
    }
}

/* Returns the command's number, or 0 if it is ignored or the list is full. */
static uint32_t list_command(const struct record_header *header, uint8_t kind, uint8_t op)
{
    const uint64_t command = header->index << 32 | (uint64_t)header->group << 16 | (uint64_t)op << 8 | kind;
    for (uint32_t i = 0; i < COMMANDS_MAX && !cut->is_ignored[kind][op]; i++) {
        uint64_t listed = 0;
        if (atomic_compare_exchange_strong(&cut->commands[i], &listed, command) || listed == command) {
            return i + 1;
        }
    }
    return 0;
}

/* A batch of the log is a chain of records, which ends exactly where the write does. */
static bool is_batch(const uint8_t *data, size_t len)
{
    struct record_header header = {0};
    size_t at = 0;
    for (; at + sizeof header <= len; at += record_bytes(header.length)) {
        const uint32_t previous = header.crc;
        memcpy(&header, data + at, sizeof header);
        if (header.type < RECORD_HARD_STATE || header.type > RECORD_SEAL || (at > 0 && header.chain != previous)) {
            return false;
        }
    }
    return at == len && header.flags == RECORD_FLAG_LAST;
}

/* Returns the highest number of the batch's commands. */
static uint32_t list_batch(const uint8_t *data, size_t len)
{
    struct record_header header;
    uint32_t highest = 0;
    for (size_t at = 0; at < len; at += record_bytes(header.length)) {
        memcpy(&header, data + at, sizeof header);
        if (header.type == RECORD_ENTRY && header.kind == ENTRY_COMMAND && header.length > 2) {
            const uint8_t *head = data + at + sizeof header; /* node/partition/command.h */
            const uint32_t number = list_command(&header, head[1], head[2]);
            highest = number > highest ? number : highest;
        }
    }
    return highest;
}

static bool is_held(uint32_t number)
{
    const uint32_t from = cut->hold_from;
    return from != 0 && number >= from && cut->commands[number - 1] != 0;
}

ssize_t pwrite(int fd, const void *data, size_t len, off_t at)
{
    ssize_t written = ((__typeof__(&pwrite))dlsym(RTLD_NEXT, "pwrite"))(fd, data, len, at);
    if (cut != NULL && cut->hold_from != 0 && written == (ssize_t)len && is_batch(data, len)) {
        for (const uint32_t number = list_batch(data, len); is_held(number);) {
            (void)usleep(POLL_US);
        }
    }
    return written;
}
ssize_t pwrite64(int fd, const void *data, size_t len, off64_t at) __attribute__((alias("pwrite")));

/* Denies O_DIRECT, with which a write would begin at a sector and not at a record (storage/disk.c). */
int statx(int folder, const char *path, int flags, unsigned mask, struct statx *out)
{
    if (mask == STATX_DIOALIGN) {
        errno = ENOSYS;
        return -1;
    }
    return ((__typeof__(&statx))dlsym(RTLD_NEXT, "statx"))(folder, path, flags, mask, out);
}
