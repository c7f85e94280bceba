/* Credentials for the operator's TURN servers. belfry never contacts them: both know one secret. */
#ifndef BELFRY_CALLS_TURN_H
#define BELFRY_CALLS_TURN_H

#include "node/core/module.h"

/* Appends the member `ice_servers` to an open JSON object, unless there are no TURN servers. */
void turn_add_ice_servers(const struct node *node, struct id account, struct buf *out);

extern struct module turn_module;

#endif
