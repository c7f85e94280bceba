/* Blocks a thread, as a hung disk would, while a file that the environment names exists: STALL_STATE for the state
 * writer, STALL_SYNC for every thread that syncs, STALL_CHECKPOINT for the checkpointer, and STALL_WORKER for the first
 * worker. STALL_STAGE blocks the staging of snapshots of data partitions, but lets one chunk through for each byte of
 * its file. */
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cluster/raft_group.h"
#include "node/partition/apply.h"
#include "storage/space.h"
#include "tests/hooks/hooks.h"

HOOK(apply_entry);
HOOK(fdatasync);
HOOK(space_is_low);
HOOK(state_stage_rows);

static void stall(const char *variable)
{
    const char *hold = getenv(variable);
    while (hold != NULL && access(hold, F_OK) == 0) {
        (void)usleep(20000);
    }
}

enum err hooked_apply_entry(void *ctx, struct state *state, uint16_t group, struct apply_entry *entry)
{
    stall("STALL_STATE");
    fault_arm(bytes_is(bytes_str(getenv("REHEARSE")), "faulty") ? BYTES_NONE : entry->payload);
    cold_pages_begin_entry(entry->index);
    const enum err err = real_apply_entry(ctx, state, group, entry);
    cold_pages_end_entry(entry->kind == ENTRY_COMMAND ? entry->payload : BYTES_NONE);
    return err;
}

struct rows *hooked_state_stage_rows(struct state *state, unsigned partition)
{
    static off_t chunks;
    struct stat file;
    const char *hold = partition == 0 ? NULL : getenv("STALL_STAGE");
    while (hold != NULL && stat(hold, &file) == 0 && file.st_size <= chunks) {
        (void)usleep(20000);
    }
    chunks += hold != NULL;
    return real_state_stage_rows(state, partition);
}

int hooked_fdatasync(int fd)
{
    stall("STALL_SYNC");
    if (getenv("STALL_CHECKPOINT") != NULL && hook_thread_is("durable")) {
        stall("STALL_CHECKPOINT");
    }
    return real_fdatasync(fd);
}

bool hooked_space_is_low(struct space *space)
{
    stall("STALL_WORKER");
    return real_space_is_low(space);
}
