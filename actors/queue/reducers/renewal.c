/* Keeps postponed jobs beyond their topic's retention. */
#include "actors/queue/reducers/renewal.h"

#include "actors/features.h"
#include "actors/queue/reducers/message_state.h"
#include "actors/queue/reducers/retention.h"
#include "actors/queue/reducers/unique.h"
#include "actors/queue/rows/job_note.h"
#include "actors/queue/rows/key_hold.h"

static bool renews(const struct queue *queue)
{
    return queue->ctx->known >= RETENTION_RENEWAL_SINCE && !topic_keeps_unfinished(&queue->topic, queue->ctx->known);
}

bool renewal_is_needed(const struct queue *queue, uint64_t number)
{
    return number < queue->state.aged && renews(queue);
}

enum err renewal_start(struct queue *queue, struct queue_group *group, uint64_t number, int64_t delay_ms)
{
    if (delay_ms <= 0 || !renews(queue)) {
        return OK;
    }
    budget_spend(queue->ctx, 3);
    return job_note_retain(queue, group, number, queue->ctx->now_ms + delay_ms + queue->topic.retention_ms);
}

enum err renewal_review(struct queue *queue, uint64_t number)
{
    return renewal_is_needed(queue, number) ? queue_let_go(queue, number) : OK;
}

enum err renewal_cover_wait(struct queue *queue, struct queue_group *group, uint64_t number)
{
    struct pending pending;
    struct job_note note;
    if (group->state.waiting == 0 || !renews(queue)) {
        return OK;
    }
    budget_spend(queue->ctx, 1);
    enum err err = queue_group_pending(queue, group, number, &pending);
    if (err != OK || pending.state != PENDING_WAITING || (pending.flags & PENDING_HIDDEN) != 0) {
        return err == ERR_NOT_FOUND ? OK : err;
    }
    const int64_t until = pending.until + queue->topic.retention_ms;
    budget_spend(queue->ctx, 4);
    TRY(job_note_find(queue->rows, queue->tid, group->gid, number, &note));
    return note.retained_until < until ? job_note_retain(queue, group, number, until) : OK;
}

bool renewal_may_be_successor(const struct queue *queue, const struct queue_message *message)
{
    return (message->flags & QUEUE_MESSAGE_UNIQUE) != 0 && message->key_hash != 0 &&
           queue->ctx->known >= JOB_ENDS_SINCE;
}

/* Errors: ERR_NOT_FOUND, a later message has its unique_id. */
static enum err is_waiting_successor(struct queue *queue, const struct queue_group *group, uint64_t number,
                                     const struct queue_message *message, bool *out)
{
    uint8_t digest[UNIQUE_DIGEST_BYTES];
    struct unique_holder holder;
    struct key_hold hold;
    TRY(unique_digest_find(queue, message->id, digest));
    TRY(unique_holder_find(queue, digest, &holder));
    TRY(key_hold_find(queue, group, message->key_hash, &hold));
    *out = holder.mode == UNIQUE_LATEST && hold.len > 0 && !key_hold_has(&hold, number);
    return OK;
}

enum err renewal_cover_successor(struct queue *queue, struct queue_group *group, uint64_t number,
                                 const struct queue_message *message)
{
    enum { SUCCESSOR_UNITS = 6 };
    struct job_note note;
    bool is_waiting = false;
    if (!renewal_may_be_successor(queue, message)) {
        return OK;
    }
    budget_spend(queue->ctx, SUCCESSOR_UNITS);
    TRY(job_note_find(queue->rows, queue->tid, group->gid, number, &note));
    if (note.retained_until > queue->ctx->now_ms) {
        return OK;
    }
    enum err err = is_waiting_successor(queue, group, number, message, &is_waiting);
    TRY(err == ERR_NOT_FOUND ? OK : err);
    if (!is_waiting && !note.is_successor) {
        return OK;
    }
    return job_note_retain_successor(queue, group, number, queue->ctx->now_ms + queue->topic.retention_ms, is_waiting);
}

enum err renewal_keeps(struct queue *queue, const struct queue_group *group, uint64_t number, bool *out)
{
    struct job_note note = {0};
    TRY(group->state.note_bytes > 0 ? job_note_find(queue->rows, queue->tid, group->gid, number, &note) : OK);
    struct queue_key time = job_note_time_key(queue->tid, group->gid, number, note.retained_until);
    *out = note.retained_until > queue->ctx->now_ms;
    return *out ? rows_put(queue->rows, TABLE_QUEUE_TIME, key_of(&time), BYTES_NONE) : OK;
}
