/* Tells a procedure the cluster's command version right now (node/exec/services/agreed_version.c). In p->known, a new
 * cluster that has not agreed on its version yet looks like one of the first release. */
#ifndef BELFRY_ACTORS_SERVICES_AGREED_VERSION_H
#define BELFRY_ACTORS_SERVICES_AGREED_VERSION_H

#include "actors/procedure.h"

enum { SERVICE_AGREED_VERSION = SERVICE_ID('v', 'e', 'r', 's') };

/* 0 if none is agreed yet. Does not wait. */
static inline unsigned procedure_agreed_version(struct procedure *p)
{
    unsigned version = 0;
    procedure_ask(p, SERVICE_AGREED_VERSION, &version);
    return version;
}

#endif
