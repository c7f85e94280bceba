/* Reports the rows and bytes that commands touch: metrics by operation, and the warning "costly command". */
#ifndef BELFRY_COMMAND_COSTS_H
#define BELFRY_COMMAND_COSTS_H

#include "node/core/module.h"
#include "node/partition/apply.h"

/* Call it on the state writer's thread, once for each applied command. */
void command_costs_add(struct node *node, unsigned partition, const struct outcome *outcome);

extern struct module command_costs_module;

#endif
