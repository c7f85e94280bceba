/* The background job that re-encrypts stored secrets. */
#ifndef BELFRY_EXEC_RESEAL_PASSES_H
#define BELFRY_EXEC_RESEAL_PASSES_H

#include "node/core/module.h"

/* Whether this node has an old secret, and has yet to finish a pass that can run. On the partition's worker. */
bool reseal_pass_is_pending(const struct partition *partition);

extern struct module reseal_passes_module;

#endif
