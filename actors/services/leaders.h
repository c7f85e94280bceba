/* Which partitions have no leader, as this node sees it (node/exec/services/leader_service.c). Nothing here waits. A
 * node that holds every partition reports none, because its partitions fail together. */
#ifndef BELFRY_ACTORS_SERVICES_LEADERS_H
#define BELFRY_ACTORS_SERVICES_LEADERS_H

#include "actors/procedure.h"

enum { SERVICE_UNREACHABLE = SERVICE_ID('u', 'n', 'r', 'e') };
struct unreachable_request {
    unsigned partition;
    bool is_unreachable, is_down;
};

/* Whether the partition has no leader right now. Use it to choose among partitions that are equally good. */
static inline bool procedure_is_unreachable(struct procedure *p, unsigned partition)
{
    struct unreachable_request request = {.partition = partition};
    procedure_ask(p, SERVICE_UNREACHABLE, &request);
    return request.is_unreachable;
}

/* Whether it has had no leader for longer than a failover takes. Use it to do without the partition, or to refuse a
 * request before it has changed anything. */
static inline bool procedure_is_down(struct procedure *p, unsigned partition)
{
    struct unreachable_request request = {.partition = partition};
    procedure_ask(p, SERVICE_UNREACHABLE, &request);
    return request.is_down;
}

/* Returns ERR_NO_QUORUM, with a detail that names the partition. */
static inline enum err procedure_refuse_down(struct procedure *p, unsigned partition)
{
    return reply_limit(p->reply, p->arena, ERR_NO_QUORUM,
                       "This request needs partition %u, which has no leader: retry when its nodes are back",
                       partition);
}

#endif
