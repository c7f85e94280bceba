/* Finds the deliveries of a cancelled message, and marks it there. */
#include "actors/queue/control/interrupt.h"

#include "actors/features.h"
#include "actors/queue/reducers/message_state.h"
#include "actors/queue/reducers/unique_hold.h"
#include "actors/queue/rows/delivery_search.h"
#include "node/base/endian.h"
#include "node/base/walk.h"

enum { INTERRUPTED_MARK_BYTES = 2, ID_BYTES = 8, MARK_READ_UNITS = 1 };
enum { MARK_ID_AT = 2, MARK_SMALLEST_AT = 10, MARK_DELIVERY_AT = 18, LONGEST_MARK_BYTES = 26 };

/* If the group has finished the message, the search is in vain, so each group gets only its part of the budget. Errors:
 * ERR_NOT_FOUND. */
static enum err search(struct queue *queue, const struct queue_group *group, uint64_t number, struct delivery_ref from,
                       struct delivery *out, struct delivery_entry **out_entry)
{
    return delivery_search(queue, group, number, from, BUDGET_UNITS / queue->state.groups, out, out_entry);
}

/* Errors: ERR_NOT_FOUND. */
static enum err mark_in_delivery(struct queue *queue, struct queue_group *group, uint64_t number,
                                 struct delivery_ref found, bool *out_redriven)
{
    struct delivery delivery;
    struct delivery_entry *entry;
    TRY(search(queue, group, number, found, &delivery, &entry));
    entry->marked = 1;
    *out_redriven = entry->redriven;
    TRY(flight_mark(queue, group, number, entry->redriven));
    return delivery_update(queue, group, &delivery);
}

enum err interrupt_in_group(struct queue *queue, struct queue_group *group, uint64_t number,
                            const struct queue_message *message, struct delivery_ref found)
{
    bool redriven = false;
    enum err err = flight_find(queue, group, number, &redriven);
    if (err == ERR_NOT_FOUND) {
        err = mark_in_delivery(queue, group, number, found, &redriven);
    }
    if (err != OK) {
        return err == ERR_NOT_FOUND ? OK : err;
    }
    TRY(unique_hold_begin(queue, group, number, message, found));
    const struct queue_key key = flight_key(queue, group, number);
    const bool has_id = queue->ctx->known >= CANCELLED_LEASE_END_SINCE && message->id != number;
    const size_t short_len = has_id ? MARK_SMALLEST_AT : INTERRUPTED_MARK_BYTES;
    uint8_t mark[LONGEST_MARK_BYTES] = {redriven, 1};
    put_be(mark + MARK_ID_AT, ID_BYTES, message->id);
    put_be(mark + MARK_SMALLEST_AT, ID_BYTES, found.smallest);
    put_be(mark + MARK_DELIVERY_AT, ID_BYTES, found.id);
    return rows_put(queue->rows, TABLE_QUEUE_GROUP, key_of(&key),
                    bytes_of(mark, found.smallest != 0 ? sizeof mark : short_len));
}

enum err interrupt_view_job(struct queue *queue, struct queue_group *group, uint64_t id, struct job_view *out)
{
    enum { SEARCH_UNITS_MAX = 8 * BUDGET_UNITS }; /* enough to read the largest message for each group */
    enum err err = queue->ctx->spent < SEARCH_UNITS_MAX ? job_view_find(queue, group, id, NULL, out) : ERR_OVERLOADED;
    if (err == ERR_OVERLOADED) {
        return context_limit(queue->ctx, ERR_CONFLICT,
                             "Too many receives of older messages are in flight: retry when there are fewer");
    }
    return err;
}

/* Searches from the job's number down, and then from the oldest delivery up, where a job is that came in one batch with
 * a much older message. *out stays unknown if the job is not in flight. Errors: ERR_CONFLICT. */
static enum err locate(struct queue *queue, struct queue_group *group, uint64_t number, uint64_t id,
                       struct delivery_ref *out)
{
    struct delivery delivery;
    struct delivery_entry *entry;
    struct job_view view;
    const enum err err = search(queue, group, number, (struct delivery_ref){0}, &delivery, &entry);
    if (err != ERR_NOT_FOUND) {
        *out = (struct delivery_ref){delivery.smallest, delivery.id};
        return err;
    }
    TRY(interrupt_view_job(queue, group, id, &view));
    *out = view.delivery;
    return OK;
}

enum err interrupt_request(struct queue *queue, uint64_t number, const struct queue_message *message)
{
    struct {
        struct queue_group *group;
        struct delivery_ref delivery;
    } running[LIMIT_QUEUE_GROUPS];
    size_t len = 0;
    TRY(queue_all_groups(queue));
    for (struct queue_group *group = queue->groups; group != NULL; group = group->next) {
        struct delivery_ref found = {0};
        bool is_taken;
        TRY(queue_group_has_taken(queue, group, number, message, &is_taken));
        if (!is_taken || group->state.in_flight == 0) {
            continue;
        }
        TRY(queue->ctx->known >= SURE_INTERRUPT_SINCE ? locate(queue, group, number, message->id, &found)
                                                      : interrupt_in_group(queue, group, number, message, found));
        if (found.smallest != 0) {
            TRY(len < ARRAY_LEN(running) ? OK : ERR_CORRUPT);
            running[len].group = group;
            running[len++].delivery = found;
        }
    }
    for (size_t i = 0; i < len; i++) {
        TRY(interrupt_in_group(queue, running[i].group, number, message, running[i].delivery));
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
    if (mark.len >= MARK_ID_AT + ID_BYTES) {
        return get_be(mark.ptr + MARK_ID_AT, ID_BYTES) == id;
    }
    return mark.len == INTERRUPTED_MARK_BYTES && number == id;
}

/* A message's number is never below its id. Errors: ERR_NOT_FOUND, also after the group's part of the budget. */
static enum err find_interrupted(struct queue *queue, const struct queue_group *group, uint64_t id,
                                 uint64_t *out_number, struct delivery_ref *out_delivery)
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
            if (mark.len == LONGEST_MARK_BYTES) {
                *out_delivery = (struct delivery_ref){get_be(mark.ptr + MARK_SMALLEST_AT, ID_BYTES),
                                                      get_be(mark.ptr + MARK_DELIVERY_AT, ID_BYTES)};
            }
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
    struct delivery_ref found = {0};
    TRY(find_interrupted(queue, group, id, &number, &found));
    TRY(search(queue, group, number, found, &delivery, &entry));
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
