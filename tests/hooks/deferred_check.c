/* With DEFERRED_CHECK_READ_MS, a state of any size gets the deferred check, and each of its reads takes so long.
 * While the file DATA.check-held exists, a deferred check waits before its next read. */
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "storage/state_check.h"
#include "storage/verified_file.h"
#include "tests/hooks/hooks.h"

HOOK(verified_file_is_needed);
HOOK(state_check_run);

static char hold_path[PATH_MAX];
static bool (*real_may_read)(void *ctx);

bool hooked_verified_file_is_needed(const char *data, uint64_t memory_bytes)
{
    (void)snprintf(hold_path, sizeof hold_path, "%.4000s.check-held", data);
    return real_verified_file_is_needed(data, getenv("DEFERRED_CHECK_READ_MS") == NULL ? memory_bytes : 0);
}

static bool may_read_late(void *ctx)
{
    const char *ms = getenv("DEFERRED_CHECK_READ_MS");
    if (ms != NULL) {
        (void)usleep((useconds_t)strtoul(ms, NULL, 10) * 1000);
    }
    while (real_may_read(ctx)) {
        if (access(hold_path, F_OK) != 0) {
            return true;
        }
        (void)usleep(5000);
    }
    return false;
}

enum err hooked_state_check_run(struct state_check *check)
{
    if (check->may_read != NULL) {
        real_may_read = check->may_read;
        check->may_read = may_read_late;
    }
    return real_state_check_run(check);
}
