/* Runs the long queries that busy nodes hand over (handover.h). */
#ifndef BELFRY_HANDOVER_SERVER_H
#define BELFRY_HANDOVER_SERVER_H

#include "node/core/module.h"

/* Starts the queries for which this replica has caught up. Returns whether others still wait. */
bool handover_server_run(struct node_worker *worker);

extern struct module handover_server_module;

#endif
