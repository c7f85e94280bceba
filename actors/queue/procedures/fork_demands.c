/* Adds up a fork's children by topic, shard and tenant. */
#include "actors/queue/procedures/fork_demands.h"

struct counted_tenant {
    struct counted_tenant *next;
    uint64_t hash;
    struct tenant_demand demand;
};
#define TENANT_SET(demand, member, value) FIELD_SET(tenant_demand_fields, demand, struct tenant_demand, member, value)

static void count_tenant(struct counted_tenant **list, struct arena *arena, const struct queue_message *message)
{
    while (*list != NULL && (*list)->hash != message->tenant_hash) {
        list = &(*list)->next;
    }
    if (*list == NULL) {
        struct message_metadata metadata;
        message_metadata_read(message, &metadata);
        *list = arena_zalloc(arena, sizeof **list);
        (*list)->hash = message->tenant_hash;
        TENANT_SET(&(*list)->demand, name, metadata.tenant);
    }
    TENANT_SET(&(*list)->demand, count, (*list)->demand.count + 1);
}

enum err shard_demands_add(struct shard_demand **list, struct arena *arena, const struct open_target *target,
                           const struct encoded_message *child)
{
    struct bytes item = child->item;
    struct publish_head head;
    struct queue_message message;
    if (!publish_next(&item, &head, &message)) {
        return ERR_INTERNAL;
    }
    while (*list != NULL &&
           ((*list)->shard != child->shard || !bytes_eq((*list)->target->handle.name, target->handle.name))) {
        list = &(*list)->next;
    }
    if (*list == NULL) {
        *list = arena_alloc(arena, sizeof **list);
        **list = (struct shard_demand){.target = target, .shard = child->shard};
    }
    struct fork_demand *demand = &(*list)->demand;
    FORK_DEMAND_SET(demand, count, demand->count + 1);
    FORK_DEMAND_SET(demand, bytes, demand->bytes + head.len);
    if (message.tenant_hash != 0) {
        count_tenant(&(*list)->tenants, arena, &message);
    }
    return OK;
}

bool shard_demands_have_several_tenants(const struct shard_demand *list)
{
    uint64_t first = 0;
    for (; list != NULL; list = list->next) {
        for (const struct counted_tenant *tenant = list->tenants; tenant != NULL; tenant = tenant->next) {
            if (first != 0 && tenant->hash != first) {
                return true;
            }
            first = tenant->hash;
        }
    }
    return false;
}

void shard_demand_pack_tenants(struct shard_demand *shard, struct arena *arena)
{
    struct buf packed = {0};
    for (const struct counted_tenant *tenant = shard->tenants; tenant != NULL; tenant = tenant->next) {
        field_objects_add(&packed, tenant_demand_fields, &tenant->demand);
    }
    FORK_DEMAND_SET(&shard->demand, tenants, arena_copy(arena, buf_bytes(&packed)));
    buf_free(&packed);
}
