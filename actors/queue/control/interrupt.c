/* Finds the deliveries of a cancelled message, and marks it there. */
#include "actors/queue/control/interrupt.h"

#include "actors/queue/reducers/message_state.h"
#include "actors/queue/reducers/unique_hold.h"
#include "actors/queue/rows/delivery_search.h"

enum { INTERRUPTED_MARK_BYTES = 2 };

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
    const uint8_t mark[INTERRUPTED_MARK_BYTES] = {redriven, 1};
    return rows_put(queue->rows, TABLE_QUEUE_GROUP, key_of(&key), bytes_of(mark, sizeof mark));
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
    *out = err == OK && mark.len == INTERRUPTED_MARK_BYTES;
    return err == ERR_NOT_FOUND ? OK : err;
}
