/* The reducer that makes a delayed or waiting job available now. */
#include "actors/queue/control/promote.h"

#include "actors/queue/reducers/job.h"

const struct field promotion_fields[] = {FIELD_INT(1, promotion, message, 0, INT64_MAX, 0),
                                         FIELD_STRING(2, promotion, group, 1, LIMIT_TOPIC_BYTES, FIELD_IN_BYTES),
                                         FIELDS_END};
const struct field promotion_result_fields[] = {FIELD_BOOL(1, promotion_result, promoted, FIELD_REQUIRED),
                                                FIELDS_NAMED("Promotion")};

static enum err promote(struct queue *queue, const struct promotion *in, bool *out_is_promoted)
{
    struct queue_group *group = NULL;
    struct job_found job;
    TRY(in->group.len > 0 ? queue_group_named(queue, in->group, &group) : OK);
    TRY(job_find(queue, group, (uint64_t)in->message, &job));
    *out_is_promoted = job.state == JOB_DELAYED || job.state == JOB_WAITING;
    if (job.state == JOB_DELAYED) {
        return queue_undelay_early(queue, job.message.id);
    }
    enum err err = job.state == JOB_WAITING ? queue_group_wake(queue, group, job.number) : OK;
    return err == ERR_NOT_FOUND ? ERR_CORRUPT : err; /* half of it may be written */
}

enum err promote_reduce(struct command_context *ctx, const void *raw, struct reply *reply)
{
    struct promotion_result result = {0};
    struct queue queue;
    bool is_promoted;
    TRY(queue_open(&queue, ctx, ctx->key));
    if (!topic_allows(&queue.topic, &ctx->caller, USE_MANAGE)) {
        return ERR_FORBIDDEN;
    }
    TRY(promote(&queue, raw, &is_promoted));
    FIELD_SET(promotion_result_fields, &result, struct promotion_result, promoted, is_promoted);
    reply_struct(reply, promotion_result_fields, &result);
    return queue_save(&queue);
}
