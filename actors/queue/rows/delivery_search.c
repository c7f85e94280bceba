/* Searches a group's deliveries backwards, since a message is mostly near the smallest of its delivery. */
#include "actors/queue/rows/delivery_search.h"

enum err delivery_search(struct queue *queue, const struct queue_group *group, uint64_t number,
                         struct delivery_ref from, uint64_t budget, struct delivery *out,
                         struct delivery_entry **out_entry)
{
    const struct queue_key prefix = queue_group_key(queue->tid, group->gid, ROW_DELIVERY);
    const uint64_t budget_end = queue->ctx->spent + budget;
    *out = from.smallest != 0 ? (struct delivery){.smallest = from.smallest, .id = from.id + 1}
                              : (struct delivery){.smallest = number + 1};
    while (queue->ctx->spent < budget_end) {
        struct queue_key before = prefix;
        struct bytes key, row;
        key_u64_add(&before, out->smallest);
        key_u64_add(&before, out->id);
        TRY(rows_seek_lt(queue->rows, TABLE_QUEUE_GROUP, key_of(&before), &key, &row));
        TRY(bytes_start_with(key, key_of(&prefix)) ? OK : ERR_NOT_FOUND);
        budget_spend(queue->ctx, 2);
        budget_spend_bytes(queue->ctx, 2 * row.len);
        TRY(delivery_open(queue, group->gid, key_read_u64(key.ptr + prefix.len),
                          key_read_u64(key.ptr + prefix.len + sizeof number), out));
        for (size_t i = 0; i < out->len; i++) {
            if (out->entries[i].number == number) {
                *out_entry = &out->entries[i];
                return OK;
            }
        }
    }
    return ERR_NOT_FOUND;
}
