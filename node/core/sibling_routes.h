/* Disabling one route of sign-up or sign-in leaves the others open, which an operator may not expect. */
#ifndef BELFRY_CORE_SIBLING_ROUTES_H
#define BELFRY_CORE_SIBLING_ROUTES_H

#include "node/base/log.h"
#include "node/core/config.h"

/* Logs the routes that this node still serves for the same purpose. `is_disabled` is indexed by operation id. */
void sibling_routes_warn(struct log *log, const struct config *config, const bool *is_disabled);

#endif
