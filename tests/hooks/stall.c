/* Blocks the state writer, as a hung disk would, while the file named by STALL_STATE in the environment exists. */
#include <stdlib.h>
#include <unistd.h>

#include "node/partition/apply.h"
#include "tests/hooks/hooks.h"

HOOK(apply_entry);

enum err hooked_apply_entry(void *ctx, struct state *state, uint16_t group, struct apply_entry *entry)
{
    const char *hold = getenv("STALL_STATE");
    while (hold != NULL && access(hold, F_OK) == 0) {
        (void)usleep(2000);
    }
    return real_apply_entry(ctx, state, group, entry);
}
