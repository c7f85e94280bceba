/* Replaces a unique message that no group has started. */
#include "actors/queue/reducers/successor.h"

#include <sys/param.h>

#include "actors/features.h"
#include "actors/queue/reducers/job.h"
#include "actors/queue/rows/fork_note.h"

/* A released message has no attempts either, but a time. A late ack with its receipt must not finish a newer body. */
static enum err has_started(struct queue *queue, struct queue_group *group, const struct job_found *job, bool *out)
{
    struct pending pending;
    queue_spend_on_group(queue, group, &job->message);
    TRY(queue_group_has_taken(queue, group, job->number, &job->message, out));
    enum err err = *out ? queue_group_pending(queue, group, job->number, &pending) : ERR_NOT_FOUND;
    if (err == OK) {
        *out = pending.attempts > 0 || pending.redriven != 0 || pending.until > 0;
    }
    if (err == OK && !*out && queue->ctx->known >= FORK_STEPS_SINCE) { /* an imported parent has only its step */
        struct job_note note;
        TRY(fork_note_find(queue, group, job->number, &note));
        *out = note.fork.len > 0;
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

enum err successor_end_group(struct queue *queue, const struct queue_group *group)
{
    const struct queue_key uniques = queue_key(queue->tid, ROW_UNIQUE);
    struct bytes key, value;
    if (queue->ctx->known < JOB_ENDS_SINCE || group->state.delivered == 0) {
        return OK;
    }
    enum err err = queue_seek_ge(queue->rows, TABLE_QUEUE, &uniques, uniques.len, &key, &value);
    if (err == OK) {
        const uint64_t end = queue->state.out_of_order == 0 ? group->state.cursor : queue->state.next;
        queue->state.ends.replaceable_from = MAX(queue->state.ends.replaceable_from, end);
        queue->changed = true;
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

static enum err replaceable_bytes(struct queue *queue, uint64_t id, size_t *out)
{
    struct job_found job;
    TRY(job_find(queue, NULL, id, &job));
    *out = queue_message_bytes(&job.message);
    if (job.state == JOB_DELAYED) {
        budget_spend_bytes(queue->ctx, *out);
        return OK;
    }
    bool is_too_late =
        job.number < queue->state.ends.replaceable_from || queue_message_has_expired(queue, &job.message);
    TRY(queue_all_groups(queue));
    for (struct queue_group *group = queue->groups; group != NULL && !is_too_late; group = group->next) {
        TRY(has_started(queue, group, &job, &is_too_late));
    }
    if (is_too_late) {
        *out = 0;
    }
    return OK;
}

enum err successor_find(struct queue *queue, struct successor_cache *cache, const uint8_t digest[UNIQUE_DIGEST_BYTES],
                        struct replaceable *out)
{
    struct unique_holder holder;
    size_t at = 0;
    *out = (struct replaceable){0};
    enum err err = unique_holder_find(queue, digest, &holder);
    if (err != OK || holder.mode != UNIQUE_LATEST) {
        return err == ERR_NOT_FOUND ? OK : err;
    }
    while (at < cache->len && cache->ids[at] != holder.id) {
        at++;
    }
    if (at < cache->len) {
        out->bytes = cache->bytes[at];
    } else {
        TRY(replaceable_bytes(queue, holder.id, &out->bytes));
    }
    if (at == cache->len && at < LIMIT_BATCH) {
        cache->ids[at] = holder.id;
        cache->bytes[cache->len++] = (uint32_t)out->bytes;
    }
    out->id = out->bytes > 0 ? holder.id : 0;
    return OK;
}

/* A message that always went to the end of a backlog could starve. But retention goes by the place, so one that has
 * used half of it starts again. */
static bool keeps_place(const struct queue *queue, const struct queue_message *old, const struct queue_message *newer)
{
    return old->priority == newer->priority && old->key_hash == newer->key_hash &&
           old->tenant_hash == newer->tenant_hash &&
           old->available_at + queue->topic.retention_ms / 2 > queue->ctx->now_ms;
}

enum err successor_replace(struct queue *queue, struct queue_message newer, bool is_delayed, bool *out_is_stored)
{
    struct job_found old;
    *out_is_stored = false;
    TRY(job_find(queue, NULL, newer.id, &old));
    if (old.state == JOB_DELAYED) {
        return queue_delete_delayed(queue, newer.id);
    }
    if (!is_delayed && keeps_place(queue, &old.message, &newer)) {
        *out_is_stored = true;
        return queue_overwrite(queue, old.number, &old.message, newer);
    }
    queue->state.holes = MAX(queue->state.holes, old.number + 1);
    return queue_lose(queue, old.number, DROP_UNCOUNTED);
}
