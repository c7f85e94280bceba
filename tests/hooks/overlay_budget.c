/* With OVERLAY_BUDGET_KIB, the overlays get so little memory that a small load flushes partitions one by one, and in
 * the middle of batches. */
#include <stdlib.h>

#include "storage/flush_policy.h"
#include "tests/hooks/hooks.h"

HOOK(flush_policy_init);

void hooked_flush_policy_init(struct flush_policy *policy, unsigned partitions, size_t budget_bytes)
{
    const char *kib = getenv("OVERLAY_BUDGET_KIB");
    real_flush_policy_init(policy, partitions, kib == NULL ? budget_bytes : strtoul(kib, NULL, 10) << 10);
}
