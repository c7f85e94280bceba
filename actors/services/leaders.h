/* Which partitions this node can send commands to (node/exec/leader_service.c). Nothing here waits. */
#ifndef BELFRY_ACTORS_SERVICES_LEADERS_H
#define BELFRY_ACTORS_SERVICES_LEADERS_H

#include "actors/procedure.h"

enum { SERVICE_UNREACHABLE = SERVICE_ID('u', 'n', 'r', 'e') };
struct unreachable_request {
    unsigned partition;
    bool is_unreachable;
};
/* Whether other nodes hold the partition, and this node knows no leader of it. A command would only wait and fail. */
static inline bool procedure_is_unreachable(struct procedure *p, unsigned partition)
{
    struct unreachable_request request = {partition, false};
    procedure_ask(p, SERVICE_UNREACHABLE, &request);
    return request.is_unreachable;
}

#endif
