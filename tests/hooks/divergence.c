/* Plants a bug that makes replicas differ: with DIVERGE=x, this node applies commands as if each "diverge-?" in them
 * were "diverge-x". Its log stays as it is. */
#include <stdlib.h>

#include "node/partition/halt.h"
#include "tests/hooks/hooks.h"

HOOK(halt_guard_apply);

static const char MARK[] = "diverge-?";
enum { MARK_BYTES = sizeof MARK - 1, PAYLOAD_BYTES_MAX = 4096 };

enum err hooked_halt_guard_apply(void *ctx, struct state *state, uint16_t group, struct apply_entry *entry)
{
    static char altered[PAYLOAD_BYTES_MAX]; /* the state writer's */
    const char *letter = getenv("DIVERGE");
    const struct bytes logged = entry->payload;
    if (letter == NULL || logged.len == 0 || logged.len > sizeof altered) {
        return real_halt_guard_apply(ctx, state, group, entry);
    }
    memcpy(altered, logged.ptr, logged.len);
    for (size_t end = MARK_BYTES; end <= logged.len; end++) {
        if (memcmp(altered + end - MARK_BYTES, MARK, MARK_BYTES) == 0) {
            altered[end - 1] = letter[0];
            entry->payload = bytes_of(altered, logged.len);
        }
    }
    enum err err = real_halt_guard_apply(ctx, state, group, entry);
    entry->payload = logged;
    return err;
}
