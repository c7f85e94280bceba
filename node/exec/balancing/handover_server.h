/* Runs the long queries that busy nodes hand over (handover.h). */
#ifndef BELFRY_HANDOVER_SERVER_H
#define BELFRY_HANDOVER_SERVER_H

#include "node/core/module.h"

extern struct module handover_server_module;

#endif
