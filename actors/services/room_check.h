/* Whether the disks have room for what an operator's command would move (node/exec/services/room_check.c). Nothing here
 * waits. The procedure must have read the system partition. */
#ifndef BELFRY_ACTORS_SERVICES_ROOM_CHECK_H
#define BELFRY_ACTORS_SERVICES_ROOM_CHECK_H

#include "actors/procedure.h"

enum { SERVICE_ROOM_CHECK = SERVICE_ID('f', 'i', 't', 's') };
struct room_check {
    const struct id *removed; /* the node to remove; NULL: the command sets `copies` */
    unsigned copies;
    struct rows *system;
    uint64_t lacking_mib; /* the result: the size of the copies that would fit nowhere */
};

/* Returns ERR_CONFLICT, with the reason, if they have not. The removal of an unreachable node always passes. */
static inline enum err procedure_check_room(struct procedure *p, struct room_check check)
{
    check.system = procedure_rows(p, 0);
    procedure_ask(p, SERVICE_ROOM_CHECK, &check);
    if (check.lacking_mib == 0) {
        return OK;
    }
    return reply_limit(p->reply, p->arena, ERR_CONFLICT,
                       "The nodes have no room for %llu MiB of the copies that this needs: first add nodes, enlarge "
                       "the disks, or delete data",
                       (unsigned long long)check.lacking_mib);
}

#endif
