/* The reducer that repairs one mismatch of a topic. */
#include "actors/queue/copies/align.h"

#include "actors/queue/control/control.h"
#include "actors/queue/copies/copy.h"
#include "actors/queue/copies/fence.h"
#include "actors/shared/chat_pipeline.h"

const struct field align_request_fields[] = {FIELD_INT(1, align_request, fence, 0, INT64_MAX, 0),
                                             FIELD_INT(2, align_request, shard, 0, ID_PARTITION_MAX, 0),
                                             FIELD_STRING(3, align_request, group, 1, LIMIT_TOPIC_BYTES, 0),
                                             FIELD_BLOB(4, align_request, topic, LIMIT_BODY_BYTES), FIELDS_END};

/* A name that the chat pipeline has used stays free: the orphan's owner would get chat messages. */
static enum err restore_home(struct command_context *ctx, struct bytes settings)
{
    const struct put_topic put = {.topic = settings, .how = PUT_MAKE};
    struct chat_pipeline pipeline;
    struct reply ignored = {0};
    TRY(chat_pipeline_load(ctx->rows, ctx->arena, &pipeline));
    enum err err = chat_pipeline_names(&pipeline, ctx->key) ? OK : put_topic_reduce(ctx, &put, &ignored);
    reply_close(&ignored);
    return err;
}

enum err align_reduce(struct command_context *ctx, const void *raw, struct reply *reply)
{
    const struct align_request *in = raw;
    struct queue queue;
    TRY(fence_check(ctx, in->fence));
    if (in->group.len > 0) {
        return control_reduce(ctx, &(struct control_ask){.verb = CONTROL_CHANGE, .group = in->group}, reply);
    }
    if (in->topic.len > 0) {
        return restore_home(ctx, in->topic);
    }
    TRY(in->shard > 0 && in->shard < ctx->partitions ? OK : ERR_BAD_REQUEST);
    enum err err = queue_open(&queue, ctx, ctx->key);
    TRY(err == ERR_NOT_FOUND ? OK : err);
    if (err == OK && in->shard < queue.topic.partitions) {
        return copy_send(ctx, ctx->key, (unsigned)in->shard, COPY_ALIGNMENT, topic_fields, &queue.topic);
    }
    return copy_send(ctx, ctx->key, (unsigned)in->shard, COPY_ORPHAN_DELETION, NULL, NULL);
}
