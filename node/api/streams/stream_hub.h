/* How many event streams each account has, on all workers of the node. */
#ifndef BELFRY_STREAM_HUB_H
#define BELFRY_STREAM_HUB_H

#include "node/base/id.h"
#include "node/core/module.h"

/* Any worker. False: the account has LIMIT_STREAMS already. */
bool stream_hub_enter(const struct node *node, struct id account) MUST_USE;
void stream_hub_leave(const struct node *node, struct id account);

extern struct module stream_hub_module;

#endif
