/* Sends the home's changes to a topic's other partitions, and applies them there. */
#include "actors/queue/copies/copy.h"

#include <sys/param.h>

#include "actors/features.h"
#include "actors/queue/control/control.h"
#include "actors/queue/control/purge.h"
#include "actors/queue/copies/mismatch.h"
#include "actors/queue/reducers/manage.h"
#include "actors/shared/follow_up.h"

const struct field topic_copy_fields[] = {FIELD_INT(1, topic_copy, type, COPY_SETTINGS, COPY_PURGE, 0),
                                          FIELD_BLOB(2, topic_copy, record, LIMIT_BODY_BYTES), FIELDS_END};

/* ---- at the home ---- */

bool topic_has_copies(const struct topic *topic, unsigned known)
{
    return topic->partitions > 1 && known >= TOPIC_VERSIONS_SINCE;
}

bool topic_sends_copies(const struct command_context *ctx, const struct topic *topic)
{
    return topic_has_copies(topic, ctx->known) && partition_of_name(topic->name, ctx->partitions) == ctx->partition;
}

enum err copy_send(struct command_context *ctx, struct bytes name, unsigned shard, enum copy_type type,
                   const struct field *fields, const void *record)
{
    const struct address address = {shard_partition(ctx->partition, shard, ctx->partitions), name};
    struct topic_copy copy = {0};
    struct buf packed = {0};
    FIELD_SET(topic_copy_fields, &copy, struct topic_copy, type, type);
    if (fields != NULL) {
        field_pack(&packed, fields, record);
        FIELD_SET(topic_copy_fields, &copy, struct topic_copy, record, buf_bytes(&packed));
    }
    enum err err = follow_up_send(ctx, KIND_QUEUE, QUEUE_DO_COPY, address, &copy);
    buf_free(&packed);
    return err;
}

enum err copy_send_all(struct command_context *ctx, const struct topic *topic, enum copy_type type,
                       const struct field *fields, const void *record)
{
    if (!topic_sends_copies(ctx, topic)) {
        return OK;
    }
    for (unsigned shard = 1; shard < topic->partitions; shard++) {
        TRY(copy_send(ctx, topic->name, shard, type, fields, record));
    }
    return OK;
}

enum err copy_send_forgotten(struct command_context *ctx, const struct topic *topic, unsigned limit, unsigned *erased)
{
    if (topic_sends_copies(ctx, topic)) {
        *erased = MIN(limit, *erased + (unsigned)topic->partitions);
    }
    return copy_send_all(ctx, topic, COPY_ALIGNMENT, topic_fields, topic);
}

/* ---- at the other partitions ---- */

static enum err take_settings(struct command_context *ctx, const struct topic_copy *in)
{
    struct topic topic = {0};
    struct queue queue;
    TRY(field_unpack(topic_fields, in->record, &topic));
    enum err err = queue_open(&queue, ctx, ctx->key);
    if (err != OK) {
        return err == ERR_NOT_FOUND ? topic_create_copy(ctx, &topic) : err;
    }
    bool keeps_messages = false;
    TRY(in->type == COPY_ALIGNMENT ? shard_has_unfinished(&queue, &keeps_messages) : OK);
    if (keeps_messages) {
        TRY(shard_is_foreign(&queue, &topic) ? ERR_CONFLICT : OK);
        shard_keep_limits(&queue, &topic);
    } else if (topic.created_at != queue.topic.created_at) {
        TRY(topic_erase(&queue));
        return topic_create_copy(ctx, &topic);
    } else if (in->type == COPY_SETTINGS && topic.version < queue.topic.version) {
        return OK; /* a restore has brought the later version */
    }
    return topic_change_copy(&queue, &topic);
}

static enum err delete_orphan(struct queue *queue)
{
    bool has_unfinished;
    TRY(shard_has_unfinished(queue, &has_unfinished));
    return has_unfinished ? OK : topic_erase(queue);
}

static enum err take_group(struct queue *queue, struct bytes record)
{
    struct control_ask ask = {0};
    TRY(field_unpack(control_ask_fields, record, &ask));
    TRY(control_take_copy(queue, &ask));
    return queue_save(queue);
}

static enum err take_group_action(struct queue *queue, struct bytes record)
{
    struct queue_group_ask ask = {0};
    struct queue_group *group;
    TRY(field_unpack(queue_group_ask_fields, record, &ask));
    TRY(queue_group_named(queue, ask.group, &group));
    enum err err = queue_group_act(queue, group, &ask);
    if (err == ERR_CONFLICT) { /* a hole has appeared since the seek's trial: an earlier start skips no message */
        ask.verb = QUEUE_GROUP_SEEK_START;
        err = queue_group_act(queue, group, &ask);
    }
    TRY(err);
    return queue_save(queue);
}

static enum err take_purge(struct queue *queue, struct bytes record)
{
    struct purge_request request = {0};
    struct purge_progress progress = {0};
    TRY(field_unpack(purge_request_fields, record, &request));
    TRY(purge_begin(queue, &request, &progress));
    return queue_save(queue);
}

enum err topic_copy_reduce(struct command_context *ctx, const void *raw, struct reply *reply)
{
    const struct topic_copy *in = raw;
    struct queue queue;
    (void)reply;
    if (in->type == COPY_SETTINGS || in->type == COPY_ALIGNMENT) {
        return take_settings(ctx, in);
    }
    TRY(queue_open(&queue, ctx, ctx->key));
    switch (in->type) {
    case COPY_DELETION: return topic_erase(&queue);
    case COPY_ORPHAN_DELETION: return delete_orphan(&queue);
    case COPY_GROUP: return take_group(&queue, in->record);
    case COPY_GROUP_ACTION: return take_group_action(&queue, in->record);
    case COPY_PURGE: return take_purge(&queue, in->record);
    default: return ERR_BAD_REQUEST;
    }
}
