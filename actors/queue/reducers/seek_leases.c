/* Carries a limited group's leases over a seek. */
#include "actors/queue/reducers/seek_leases.h"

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

enum err seek_leases_inherit(struct queue *queue, struct queue_group *group, const struct queue_group *old)
{
    struct walk walk = queue_rows(queue->rows, TABLE_QUEUE_GROUP, queue_group_key(queue->tid, old->gid, ROW_DELIVERY));
    struct bytes key, row;
    enum err err = OK;
    if (queue->ctx->known < SEEK_LEASES_SINCE || old->state.control.max_in_flight == 0) {
        return OK;
    }
    while (!budget_is_spent(queue->ctx) && (err = walk_next(&walk, &key, &row)) == OK) {
        struct delivery delivery;
        TRY(delivery_open(queue, old->gid, key_read_u64(key.ptr), key_read_u64(key.ptr + 8), &delivery));
        TRY(copy_delivery(queue, group, &delivery));
    }
    return err == ERR_NOT_FOUND ? OK : err;
}
