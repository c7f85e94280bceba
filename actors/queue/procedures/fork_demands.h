/* What a fork's children need of each shard of their topics (forks/admission.h). All is arena memory. */
#ifndef BELFRY_ACTORS_QUEUE_FORK_DEMANDS_H
#define BELFRY_ACTORS_QUEUE_FORK_DEMANDS_H

#include "actors/queue/forks/admission.h"
#include "actors/queue/interface/message_encode.h"
#include "actors/queue/procedures/fork_procedure.h"

struct shard_demand {
    struct shard_demand *next;
    const struct open_target *target; /* the first one in its topic */
    unsigned shard;
    struct fork_demand demand;
    struct counted_tenant *tenants;
};
#define FORK_DEMAND_SET(demand, member, value) FIELD_SET(fork_demand_fields, demand, struct fork_demand, member, value)

enum err shard_demands_add(struct shard_demand **list, struct arena *arena, const struct open_target *target,
                           const struct encoded_message *child) MUST_USE;
/* Whether the children have more than one tenant, in all their topics together. */
bool shard_demands_have_several_tenants(const struct shard_demand *list);
/* Sets demand.tenants, after the last child. */
void shard_demand_pack_tenants(struct shard_demand *shard, struct arena *arena);

#endif
