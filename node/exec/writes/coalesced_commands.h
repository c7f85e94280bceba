/* Sends the collected items of a coalescer (node/exec/writes/coalescer.h) as commands. */
#ifndef BELFRY_COALESCED_COMMANDS_H
#define BELFRY_COALESCED_COMMANDS_H

#include "node/core/node.h"
#include "node/exec/writes/coalescer.h"

void coalesced_commands_init(struct node_worker *worker);
void coalesced_commands_close(struct node_worker *worker);

#endif
