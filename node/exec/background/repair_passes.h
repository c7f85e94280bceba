/* The background job that repairs rows which disagree with other partitions. */
#ifndef BELFRY_EXEC_REPAIR_PASSES_H
#define BELFRY_EXEC_REPAIR_PASSES_H

#include "node/core/module.h"

/* Whether this node has a pass to run or to finish in the partition now. On the partition's worker. */
bool repair_pass_is_due(const struct partition *partition);

extern struct module repair_passes_module;

#endif
