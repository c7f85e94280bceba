/* Lists the invariants that span partitions. */
#include "actors/auth/cross_checks.h"
#include "actors/consistency/consistency.h"

const struct cross_check *const cross_checks[] = {
    &disabled_keys_check,
    &leaked_names_check,
    NULL,
};
