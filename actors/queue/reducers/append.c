/* Stores the messages that reducers bring to a topic. */
#include "actors/queue/reducers/append.h"

#include "actors/features.h"
#include "actors/queue/activity/survey.h"
#include "actors/queue/control/move_back.h"
#include "actors/queue/control/withdrawal.h"
#include "actors/queue/reducers/capacity.h"
#include "actors/queue/reducers/job.h"
#include "actors/queue/tenants/tenant_backlog.h"

/* Where messages with that queue_message_placement are. */
static unsigned partition_of(const struct command_context *ctx, const struct topic *topic, uint64_t placement)
{
    unsigned home = partition_of_name(topic->name, ctx->partitions);
    return (unsigned)((home - 1 + placement % (uint64_t)topic->partitions) % ctx->partitions) + 1;
}

enum err queue_store_forwarded(struct queue *queue, struct queue_message message)
{
    message.id = 0;
    message.flags &= (uint8_t) ~(QUEUE_MESSAGE_UNIQUE | QUEUE_MESSAGE_TO_OWNER);
    if (message.tenant_hash != 0 && message.key.len > 0 && queue->ctx->known >= TENANT_CONTROL_SINCE) {
        message.key_hash = topic_tenant_key_hash(&queue->topic, &message);
    }
    queue->state.published++;
    return queue_append(queue, message);
}

static enum err append_forwarded(struct queue *queue, const struct append_request *request, struct appended *out)
{
    struct queue_message message = *request->message;
    bool is_foreign =
        (message.flags & QUEUE_MESSAGE_TO_OWNER) != 0 && !id_eq(queue->topic.owner, request->publisher.account);
    if (is_foreign || !topic_allows(&queue->topic, &request->publisher, USE_PUBLISH)) {
        return ERR_FORBIDDEN;
    }
    unsigned partition = partition_of(queue->ctx, &queue->topic, queue_message_placement(&message));
    if (partition != queue->ctx->partition && queue_message_placement(&message) != 0) {
        out->elsewhere = partition;
        return OK;
    }
    TRY((message.flags & QUEUE_MESSAGE_MOVED) != 0 ? move_back_admit(queue, &message) : OK);
    if (tenant_backlog_may_be_bounded(queue, &message)) {
        TRY(tenant_backlog_admit(queue, &(struct tenant_allowances){0}, &message));
    }
    TRY(queue_make_room(queue, (struct room_need){.count = 1, .bytes = request->bytes}, NULL));
    if (message.expires_at > 0) { /* its time to live begins anew */
        message.expires_at = queue->ctx->now_ms + message.expires_at - message.available_at;
    }
    TRY(queue_store_forwarded(queue, message));
    return move_back_pass_others(queue, &message);
}

static enum err name_blocker(struct queue *queue, struct appended *out)
{
    struct queue_group *blocker;
    struct job_found job;
    enum err err = job_find(queue, NULL, out->id, &job);
    if (err != OK || job.state == JOB_DELAYED || (job.message.flags & QUEUE_MESSAGE_UNIQUE) == 0) {
        return err == ERR_NOT_FOUND ? OK : err;
    }
    TRY(queue_find_blocker(queue, job.number, &job.message, &blocker));
    out->blocking_group = blocker != NULL ? blocker->name : BYTES_NONE;
    return OK;
}

static enum err append_item(struct queue *queue, const struct append_request *request, struct appended *out)
{
    const struct caller publisher = {.account = request->publisher.account, .role = request->publisher.role};
    struct buf runs = {0};
    struct id_run run = {0};
    const uint64_t duplicates = queue->state.duplicates;
    TRY(request->survey.len > 0 ? survey_apply(queue, request->survey) : OK);
    enum err err = publish_messages(queue, &publisher, request->item, &runs);
    if (runs.len >= sizeof run) {
        memcpy(&run, runs.ptr, sizeof run);
    }
    out->id = run.first;
    out->is_duplicate = run.outcome == PUBLISH_DUPLICATE && queue->ctx->known >= JOB_OPTIONS_SINCE;
    buf_free(&runs);
    if (err == OK && queue->state.duplicates > duplicates && queue->ctx->known >= SPARE_GROUPS_SINCE) {
        err = name_blocker(queue, out);
    }
    return err == ERR_NOT_FOUND ? ERR_CORRUPT : err; /* a row of the topic is missing */
}

enum err topic_append(struct command_context *ctx, const struct append_request *request, struct appended *out)
{
    struct queue queue;
    *out = (struct appended){0};
    enum err err = queue_open(&queue, ctx, request->topic);
    if (err == OK && withdrawal_check_unsealed(&queue) != OK) {
        err = ERR_NOT_FOUND; /* its source keeps the message, as after the deletion */
    }
    if (err == OK) {
        err = request->source == SOURCE_FORWARDED ? append_forwarded(&queue, request, out)
                                                  : append_item(&queue, request, out);
        if (err == OK || queue_is_refusal(err)) {
            out->refusal = err;
            out->is_tenant_full = queue.refusal.len > 0;
            return queue_save(&queue);
        }
    }
    out->refusal = err;
    return err == ERR_NOT_FOUND ? OK : err;
}
