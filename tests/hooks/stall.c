/* Blocks a thread, as a hung disk would, while a file that the environment names exists: STALL_STATE for the state
 * writer, STALL_SYNC for every thread that syncs, and STALL_WORKER for the first worker. */
#include <stdlib.h>
#include <unistd.h>

#include "node/partition/apply.h"
#include "storage/space.h"
#include "tests/hooks/hooks.h"

HOOK(apply_entry);
HOOK(fdatasync);
HOOK(space_is_low);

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
    fault_arm(entry->payload);
    return real_apply_entry(ctx, state, group, entry);
}

int hooked_fdatasync(int fd)
{
    stall("STALL_SYNC");
    return real_fdatasync(fd);
}

bool hooked_space_is_low(struct space *space)
{
    stall("STALL_WORKER");
    return real_space_is_low(space);
}
