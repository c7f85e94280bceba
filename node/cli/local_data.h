/* Finds the data directory of this machine's node, for commands that ask a running one. Commands that change a data
 * directory (serve, restore, recover, migrate) never use this: they must not guess. */
#ifndef BELFRY_CLI_LOCAL_DATA_H
#define BELFRY_CLI_LOCAL_DATA_H

#include "node/cli/command.h"

#define LOCAL_DATA_DEFAULT "./belfry-data"
#define LOCAL_DATA_CONFIG "/etc/belfry/belfry.conf"

/* If the line names no node and LOCAL_DATA_DEFAULT does not exist, sets its --data to `data` of LOCAL_DATA_CONFIG.
 * Returns false, and says why, if that file exists but cannot be read. */
bool local_data_find(struct line *line) MUST_USE;

#endif
