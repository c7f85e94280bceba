/* Applies an outdated receipt's extension to its message, wherever that is now. */
#include "actors/queue/reducers/late_extension.h"

#include "actors/features.h"
#include "actors/queue/reducers/receipts.h"
#include "actors/queue/reducers/renewal.h"
#include "actors/queue/rows/delivery_search.h"

/* Errors: ERR_NOT_FOUND. */
static enum err find_current(struct queue *queue, const struct queue_group *group, struct settle_one *receipt)
{
    struct delivery delivery;
    struct delivery_entry *entry;
    TRY(delivery_search(queue, group, receipt->number, (struct delivery_ref){0}, BUDGET_UNITS, &delivery, &entry));
    receipt->smallest = delivery.smallest;
    receipt->id = delivery.id;
    return OK;
}

static enum err hide(struct queue *queue, struct queue_group *group, uint64_t number, struct pending pending,
                     int64_t ms)
{
    queue_group_is_active(queue, group);
    if (ms == 0) {
        return pending.state == PENDING_WAITING ? queue_group_wake(queue, group, number) : OK;
    }
    TRY(queue_group_unpend(queue, group, number, &pending));
    pending.state = PENDING_WAITING;
    pending.until = queue->ctx->now_ms + (ms < 0 ? queue->topic.visibility_ms : ms);
    if (queue->ctx->known >= JOB_PROGRESS_SINCE) {
        pending.flags |= PENDING_HIDDEN;
    } else {
        TRY(renewal_start(queue, group, number, pending.until - queue->ctx->now_ms));
    }
    TRY(queue_group_pend(queue, group, number, &pending));
    return renewal_review(queue, number);
}

enum err late_extension_apply(struct queue *queue, struct queue_group *group, struct settle_one *receipt, int64_t ms,
                              enum late_extension *out)
{
    struct queue_message message;
    struct pending pending;
    bool was_held;
    *out = LATE_GONE;
    TRY(receipt_may_act_late(queue, group, receipt, &was_held));
    enum err err = was_held ? queue_message_load(queue, receipt->number, &message) : ERR_NOT_FOUND;
    if (err != OK) {
        return err == ERR_NOT_FOUND ? OK : err;
    }
    err = queue_group_pending(queue, group, receipt->number, &pending);
    if (err == OK && pending.state != PENDING_PARKED) {
        *out = LATE_HIDDEN;
        return hide(queue, group, receipt->number, pending, ms);
    }
    if (err == ERR_NOT_FOUND) {
        err = find_current(queue, group, receipt);
        *out = err == OK ? LATE_IN_FLIGHT : LATE_GONE;
    }
    return err == ERR_NOT_FOUND ? OK : err;
}
