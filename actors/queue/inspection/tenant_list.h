/* Shows a group's largest tenants. */
#ifndef BELFRY_ACTORS_QUEUE_TENANT_LIST_H
#define BELFRY_ACTORS_QUEUE_TENANT_LIST_H

#include "actors/queue/inspection/inspect.h"

struct tenants_in {
    struct fieldset set;
    struct bytes topic, group, tenant, cursor;
    int64_t limit;
};
struct tenant_out;
struct tenant_list {
    struct client client;
    struct tenant_out *largest; /* of the partitions so far, sorted */
    size_t len;
};
extern const struct field tenants_in_fields[], tenant_out_fields[];
extern const struct step tenants_steps[];

#endif
