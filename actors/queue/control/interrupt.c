/* Finds the deliveries of a cancelled message, and marks it there. */
#include "actors/queue/control/interrupt.h"

#include "actors/features.h"
#include "actors/queue/reducers/message_state.h"
#include "actors/queue/reducers/unique_hold.h"
#include "actors/queue/rows/delivery_search.h"
#include "node/base/endian.h"
#include "node/base/walk.h"

enum { INTERRUPTED_MARK_BYTES = 2, ID_BYTES = 8, MARK_READ_UNITS = 1 };

/* If the group has finished the message, the search is in vain, so each group gets only its part of the budget. Errors:
 * ERR_NOT_FOUND. */
static enum err mark_in_delivery(struct queue *queue, struct queue_group *group, uint64_t number, bool *out_redriven)
{
    struct delivery delivery;
    struct delivery_entry *entry;
    TRY(delivery_search(queue, group, number, BUDGET_UNITS / queue->state.groups, &delivery, &entry));
    entry->marked = 1;
    *out_redriven = entry->redriven;
    TRY(flight_mark(queue, group, number, entry->redriven));
    return delivery_update(queue, group, &delivery);
}

static enum err interrupt_in_group(struct queue *queue, struct queue_group *group, uint64_t number,
                                   const struct queue_message *message)
{
    bool redriven = false;
    enum err err = flight_find(queue, group, number, &redriven);
    if (err == ERR_NOT_FOUND) {
        err = mark_in_delivery(queue, group, number, &redriven);
    }
    if (err != OK) {
        return err == ERR_NOT_FOUND ? OK : err;
    }
    TRY(unique_hold_begin(queue, group, number, message));
    const struct queue_key key = flight_key(queue, group, number);
    const bool has_id = queue->ctx->known >= CANCELLED_LEASE_END_SINCE && message->id != number;
    uint8_t mark[INTERRUPTED_MARK_BYTES + ID_BYTES] = {redriven, 1};
    put_be(mark + INTERRUPTED_MARK_BYTES, ID_BYTES, message->id);
    return rows_put(queue->rows, TABLE_QUEUE_GROUP, key_of(&key),
                    bytes_of(mark, has_id ? sizeof mark : INTERRUPTED_MARK_BYTES));
}

enum err interrupt_request(struct queue *queue, uint64_t number, const struct queue_message *message)
{
    TRY(queue_all_groups(queue));
    for (struct queue_group *group = queue->groups; group != NULL; group = group->next) {
        bool is_taken;
        TRY(queue_group_has_taken(queue, group, number, message, &is_taken));
        TRY(is_taken && group->state.in_flight > 0 ? interrupt_in_group(queue, group, number, message) : OK);
    }
    return OK;
}

enum err interrupt_is_requested(struct queue *queue, const struct queue_group *group,
                                const struct delivery_entry *entry, bool *out)
{
    const struct queue_key key = flight_key(queue, group, entry->number);
    struct bytes mark;
    enum err err = entry->marked ? rows_get(queue->rows, TABLE_QUEUE_GROUP, key_of(&key), &mark) : ERR_NOT_FOUND;
    *out = err == OK && mark.len >= INTERRUPTED_MARK_BYTES;
    return err == ERR_NOT_FOUND ? OK : err;
}

static bool is_interrupted_mark_of(struct bytes mark, uint64_t number, uint64_t id)
{
    if (mark.len == INTERRUPTED_MARK_BYTES + ID_BYTES) {
        return get_be(mark.ptr + INTERRUPTED_MARK_BYTES, ID_BYTES) == id;
    }
    return mark.len == INTERRUPTED_MARK_BYTES && number == id;
}

/* A message's number is never below its id. Errors: ERR_NOT_FOUND, also after the group's part of the budget. */
static enum err find_interrupted(struct queue *queue, const struct queue_group *group, uint64_t id,
                                 uint64_t *out_number)
{
    const struct queue_key prefix = queue_group_key(queue->tid, group->gid, ROW_FLIGHT);
    const uint64_t budget_end = queue->ctx->spent + BUDGET_UNITS / queue->state.groups;
    struct walk walk = walk_of(queue->rows, TABLE_QUEUE_GROUP, key_of(&prefix));
    uint8_t from[ID_BYTES];
    put_be(from, sizeof from, id);
    walk_begin(&walk, bytes_of(from, sizeof from));
    while (queue->ctx->spent < budget_end) {
        struct bytes key, mark;
        TRY(walk_next(&walk, &key, &mark));
        budget_spend(queue->ctx, MARK_READ_UNITS);
        *out_number = key_read_u64(key.ptr);
        if (is_interrupted_mark_of(mark, *out_number, id)) {
            return OK;
        }
    }
    return ERR_NOT_FOUND;
}

/* Errors: ERR_NOT_FOUND, and nothing is written. */
static enum err end_lease(struct queue *queue, struct queue_group *group, uint64_t id)
{
    struct delivery delivery;
    struct delivery_entry *entry;
    uint64_t number = 0;
    TRY(find_interrupted(queue, group, id, &number));
    TRY(delivery_search(queue, group, number, BUDGET_UNITS / queue->state.groups, &delivery, &entry));
    const struct taken taken = delivery_taken(entry);
    delivery_remove_entry(&delivery, entry);
    delivery.terms.repeatable_until = 0;
    enum err err = delivery_update(queue, group, &delivery);
    if (err == OK) {
        err = queue_group_give_back(queue, group, taken, 0);
    }
    return err == ERR_NOT_FOUND ? ERR_CORRUPT : err;
}

enum err interrupt_end_leases(struct queue *queue, uint64_t id, bool *has_ended)
{
    TRY(queue_all_groups(queue));
    for (struct queue_group *group = queue->groups; group != NULL; group = group->next) {
        enum err err = group->state.marks > 0 ? end_lease(queue, group, id) : ERR_NOT_FOUND;
        TRY(err == ERR_NOT_FOUND ? OK : err);
        *has_ended |= err == OK;
    }
    return OK;
}
