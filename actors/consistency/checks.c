/* Lists the invariants that span partitions. */
#include "actors/auth/cross_checks.h"
#include "actors/consistency/consistency.h"
#include "actors/queue/copies/mismatch.h"

const struct cross_check *const cross_checks[] = {
    &disabled_keys_check,
    &leaked_names_check,
    &topic_cross_check,
    NULL,
};
