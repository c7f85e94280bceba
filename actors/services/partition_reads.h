/* A read barrier for several partitions, where PROCEDURE_ALL_PARTITIONS would also wait for unrelated ones. */
#ifndef BELFRY_ACTORS_SERVICES_PARTITION_READS_H
#define BELFRY_ACTORS_SERVICES_PARTITION_READS_H

#include "actors/procedure.h"

enum { SERVICE_READ_RANGE = SERVICE_ID('r', 'd', 'r', 'n') };
struct partition_range {
    unsigned first, len; /* of data partitions; after the last one comes partition 1 */
};

/* Like procedure_read. */
static inline void procedure_read_range(struct procedure *p, struct partition_range range)
{
    procedure_ask(p, SERVICE_READ_RANGE, &range);
}

#endif
