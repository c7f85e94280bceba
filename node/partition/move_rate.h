/* --move-rate-mib: one token bucket for all moves that this node sends (moves.h). Any thread. */
#ifndef BELFRY_PARTITION_MOVE_RATE_H
#define BELFRY_PARTITION_MOVE_RATE_H

#include "node/core/module.h"

/* Whether another chunk may be sent now. */
bool move_rate_allows(struct node *node);
/* A chunk of so many bytes was sent. */
void move_rate_charge(struct node *node, size_t bytes);

extern struct module move_rate_module;

#endif
