/* The read budget of each thread. */
#include "node/base/read_budget.h"

_Thread_local struct read_budget read_budget = {.limit = UINT64_MAX};
