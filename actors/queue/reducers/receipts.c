/* Numbers deliveries, and keeps a group's revoked receipts (ROW_REVOKED). */
#include "actors/queue/reducers/receipts.h"

#include "actors/features.h"
#include "actors/queue/forks/fork.h"
#include "actors/queue/limits.h"
#include "actors/queue/rows/job_note.h"

static uint64_t topic_digit(const struct queue *queue)
{
    return queue->state.ordinal % LIMIT_DELIVERIES_EACH;
}

uint64_t receipt_next_delivery(struct queue *queue, struct queue_group *group)
{
    uint64_t first = queue->ctx->version * LIMIT_DELIVERIES_EACH, count = queue->deliveries++;
    if (queue->ctx->known < RECEIPT_CHECKS_SINCE) {
        return first + count;
    }
    if (group->state.receipts_from == 0) {
        group->state.receipts_from = first;
        group->changed = true;
    }
    return first + topic_digit(queue);
}

static bool is_recorded(const struct queue_group *group, uint64_t delivery)
{
    return group->state.receipts_from != 0 && delivery >= group->state.receipts_from;
}

static struct queue_key revoked_key(const struct queue *queue, const struct queue_group *group, uint64_t delivery,
                                    uint64_t number)
{
    struct queue_key key = queue_group_key(queue->tid, group->gid, ROW_REVOKED);
    key_u64_add(&key, delivery);
    key_u64_add(&key, number);
    return key;
}

static enum err forget_oldest(struct queue *queue, struct queue_group *group)
{
    struct queue_key key = queue_group_key(queue->tid, group->gid, ROW_REVOKED);
    struct bytes found, value;
    TRY(queue_seek_ge(queue->rows, TABLE_QUEUE_GROUP, &key, key.len, &found, &value));
    uint64_t delivery = key_read_u64(found.ptr + key.len);
    key = revoked_key(queue, group, delivery, key_read_u64(found.ptr + key.len + sizeof delivery));
    group->state.receipts_from = delivery + 1;
    group->state.revoked--;
    return rows_del(queue->rows, TABLE_QUEUE_GROUP, key_of(&key));
}

enum err receipt_revoke(struct queue *queue, struct queue_group *group, const struct delivery *delivery,
                        struct taken taken)
{
    if (delivery->date != 0 && taken.attempts == 1) {
        TRY(job_note_first_date(queue, group, taken.number, delivery->date));
    }
    if (!is_recorded(group, delivery->id)) {
        return OK;
    }
    struct queue_key key = revoked_key(queue, group, delivery->id, taken.number);
    TRY(rows_put(queue->rows, TABLE_QUEUE_GROUP, key_of(&key), BYTES_NONE));
    group->changed = true;
    return ++group->state.revoked > LIMIT_REVOKED ? forget_oldest(queue, group) : OK;
}

static enum err has_row(struct queue *queue, const struct queue_key *key, bool *out)
{
    struct bytes value;
    enum err err = rows_get(queue->rows, TABLE_QUEUE_GROUP, key_of(key), &value);
    *out = err == OK;
    return err == ERR_NOT_FOUND ? OK : err;
}

static enum err receipt_is_revoked(struct queue *queue, const struct queue_group *group,
                                   const struct settle_one *receipt, bool *out)
{
    struct queue_key key = revoked_key(queue, group, receipt->id, receipt->number);
    return has_row(queue, &key, out);
}

enum err receipt_may_act_late(struct queue *queue, const struct queue_group *group, const struct settle_one *receipt,
                              bool *out)
{
    bool is_outdated;
    *out = false;
    TRY(fork_outdates_receipt(queue, group, receipt, &is_outdated));
    return is_outdated ? OK : receipt_is_revoked(queue, group, receipt, out);
}

/* Whether the group has yet to get the message. That exposes most receipts that were never given out. */
static enum err is_untaken(struct queue *queue, struct queue_group *group, uint64_t number, bool *out)
{
    struct queue_message message;
    bool taken = number >= group->state.start && number < queue->state.next;
    enum err err = taken ? queue_message_load(queue, number, &message) : ERR_NOT_FOUND;
    err = err == OK ? queue_group_has_taken(queue, group, number, &message, &taken) : err;
    *out = !taken;
    return err == ERR_NOT_FOUND ? OK : err;
}

enum err receipt_was_acked(struct queue *queue, struct queue_group *group, const struct settle_one *receipt, bool *out)
{
    bool revoked, untaken;
    *out = false;
    if (!is_recorded(group, receipt->id) || receipt->id % LIMIT_DELIVERIES_EACH != topic_digit(queue) ||
        receipt->id / LIMIT_DELIVERIES_EACH > queue->ctx->version) {
        return OK;
    }
    TRY(receipt_is_revoked(queue, group, receipt, &revoked));
    TRY(is_untaken(queue, group, receipt->number, &untaken));
    *out = !revoked && !untaken;
    return OK;
}

enum err receipts_forget(struct rows *rows, uint64_t tid, struct queue_group *group)
{
    group->changed = group->changed || group->state.receipts_from != 0;
    group->state.receipts_from = group->state.revoked = 0;
    return queue_rows_erase(rows, TABLE_QUEUE_GROUP, queue_group_key(tid, group->gid, ROW_REVOKED));
}
