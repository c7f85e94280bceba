/* DO_TENANT: changes one tenant's settings, in the tenant's partition. It responds with all of them. */
#ifndef BELFRY_ACTORS_QUEUE_TENANT_CHANGE_H
#define BELFRY_ACTORS_QUEUE_TENANT_CHANGE_H

#include "actors/queue/tenants/tenant_settings.h"

struct tenant_change {
    struct fieldset set;
    struct bytes group;
    struct tenant_settings settings;
    bool resets; /* the stored limits are dropped first */
};
extern const struct field tenant_change_fields[];
enum err tenant_change_reduce(struct command_context *ctx, const void *in, struct reply *reply);

#endif
