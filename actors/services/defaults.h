/* Tells a procedure whether its node has --defaults (node/exec/services/defaults_service.c). A reducer never reads a
 * node's settings, so the procedure puts their consequences into its command. */
#ifndef BELFRY_ACTORS_SERVICES_DEFAULTS_H
#define BELFRY_ACTORS_SERVICES_DEFAULTS_H

#include "actors/procedure.h"

enum { SERVICE_DEFAULTS = SERVICE_ID('d', 'f', 'l', 't') };

struct node_defaults {
    unsigned version; /* the cluster's command version right now; 0: a new cluster has not agreed on one yet */
};

/* Does not wait. */
static inline struct node_defaults procedure_defaults(struct procedure *p)
{
    struct node_defaults defaults = {0};
    procedure_ask(p, SERVICE_DEFAULTS, &defaults);
    return defaults;
}

#endif
