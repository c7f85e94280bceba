/* Carries a limited group's leases over a seek. */
#include "actors/queue/reducers/seek_leases.h"

#include "actors/features.h"
#include "actors/queue/tenants/tenant.h"
#include "actors/queue/tenants/tenant_settings.h"

/* The lease also counts for its tenant, if it has one. After several seeks a message can have many leases. They share
 * one ROW_TENANT_OF, which the first to end erases, so they count once: the others would never be subtracted. */
static enum err copy_tenant(struct queue *queue, struct queue_group *group, struct queue_group *old, uint64_t number)
{
    struct queue_key key = tenant_key(queue, group, ROW_TENANT_OF, number | SEEK_LEASE), value = {.len = 0};
    struct tenant before, tenant;
    uint64_t hash;
    enum err err = queue_group_has_tenants(old) ? tenant_of(queue, old, number, &hash) : ERR_NOT_FOUND;
    if (err != OK) {
        return err == ERR_NOT_FOUND ? OK : err;
    }
    if (queue->ctx->known >= TENANT_CONTROL_SINCE) {
        err = tenant_of(queue, group, number | SEEK_LEASE, &hash);
        if (err != ERR_NOT_FOUND) {
            return err;
        }
    }
    key_u64_add(&value, hash);
    TRY(rows_put(queue->rows, TABLE_QUEUE_GROUP, key_of(&key), key_of(&value)));
    TRY(tenant_open(queue, old, hash, &before));
    TRY(tenant_open(queue, group, hash, &tenant));
    tenant.row.name = before.row.name;
    tenant.row.in_flight++;
    return tenant_save(&tenant);
}

static enum err copy_delivery(struct queue *queue, struct queue_group *group, const struct delivery *old)
{
    struct delivery copy = {
        .smallest = old->smallest, .id = old->id, .consumer = old->consumer, .entries = old->entries, .len = old->len};
    for (struct delivery_entry *entry = copy.entries; entry < copy.entries + copy.len; entry++) {
        *entry =
            (struct delivery_entry){.number = entry->number | SEEK_LEASE, .deadline = entry->deadline, .attempts = 1};
    }
    group->state.in_flight += copy.len;
    budget_spend(queue->ctx, 4);
    return delivery_put_new(queue, group, &copy);
}

enum err seek_leases_inherit(struct queue *queue, struct queue_group *group, struct queue_group *old)
{
    struct walk walk = queue_rows(queue->rows, TABLE_QUEUE_GROUP, queue_group_key(queue->tid, old->gid, ROW_DELIVERY));
    struct bytes key, row;
    enum err err = OK;
    bool is_limited = old->state.control.max_in_flight > 0 || old->state.tenants.limits.max_in_flight > 0;
    if (!is_limited && queue->state.tenant_settings > 0) {
        struct walk settings = tenant_settings_walk(queue->rows, queue->tid, old->name);
        const enum err found = walk_next(&settings, &key, &row);
        TRY(found == ERR_NOT_FOUND ? OK : found);
        is_limited = found == OK;
    }
    if (queue->ctx->known < SEEK_LEASES_SINCE || !is_limited) {
        return OK;
    }
    while (!budget_is_spent(queue->ctx) && (err = walk_next(&walk, &key, &row)) == OK) {
        struct delivery delivery;
        TRY(delivery_open(queue, old->gid, key_read_u64(key.ptr), key_read_u64(key.ptr + 8), &delivery));
        for (size_t i = 0; i < delivery.len; i++) {
            TRY(copy_tenant(queue, group, old, delivery.entries[i].number));
        }
        TRY(copy_delivery(queue, group, &delivery));
    }
    return err == ERR_NOT_FOUND ? OK : err;
}
