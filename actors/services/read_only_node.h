/* Tells a procedure whether its node has --read-only (node/exec/services/leader_service.c). */
#ifndef BELFRY_ACTORS_SERVICES_READ_ONLY_NODE_H
#define BELFRY_ACTORS_SERVICES_READ_ONLY_NODE_H

#include "actors/procedure.h"

enum { SERVICE_READ_ONLY = SERVICE_ID('r', 'd', 'o', 'n') };

static inline bool procedure_is_read_only(struct procedure *p)
{
    bool is_read_only = false;
    procedure_ask(p, SERVICE_READ_ONLY, &is_read_only);
    return is_read_only;
}

#endif
