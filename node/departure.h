/* What a node does for its surroundings when it is told to stop: --shutdown-delay-ms and --remove-on-exit. */
#ifndef BELFRY_DEPARTURE_H
#define BELFRY_DEPARTURE_H

#include "node/core/node.h"

/* Fails /readyz and serves on for --shutdown-delay-ms, so that load balancers stop sending requests before the
 * listeners close. Another SIGTERM or SIGINT ends the wait. For the main thread, which has these signals blocked. */
void departure_delay(struct node *node);
/* With --remove-on-exit, removes this gateway from the cluster, and waits a bounded time for that. Returns whether it
 * was removed. Call it when the clients are gone, and the workers still run. */
bool departure_leave(struct node *node);

#endif
