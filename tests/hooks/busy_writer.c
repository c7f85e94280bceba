/* While the folder BUSY_WRITERS has a file named after this process's id, the state writer keeps its overlays as it
 * does under load, however slowly the test's writes come and are applied. */
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "storage/flush_policy.h"
#include "tests/hooks/hooks.h"

HOOK(flush_policy_add_time);
HOOK(flush_policy_end_period);

static bool is_busy(void)
{
    char path[PATH_MAX];
    const char *folder = getenv("BUSY_WRITERS");
    return folder != NULL && snprintf(path, sizeof path, "%s/%d", folder, (int)getpid()) > 0 && access(path, F_OK) == 0;
}

void hooked_flush_policy_add_time(struct flush_policy *policy, unsigned partition, int64_t apply_ns)
{
    real_flush_policy_add_time(policy, partition, is_busy() ? 0 : apply_ns);
}

void hooked_flush_policy_end_period(struct flush_policy *policy, int64_t now_ns)
{
    if (is_busy()) {
        policy->period_entries += FLUSH_QUIET_ENTRIES + 1;
        policy->age_ms = INT_MAX;
        policy->was_busy = false; /* so that no partition gets its turn */
    }
    real_flush_policy_end_period(policy, now_ns);
}
