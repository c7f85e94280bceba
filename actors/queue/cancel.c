/* The reducer and the procedure that cancel a delayed message. */
#include "actors/queue/cancel.h"

const struct field cancel_ask_fields[] = {FIELD_INT(1, cancel_ask, message, 0, INT64_MAX, 0), FIELDS_END};

/* The row of a delayed message's time names its publisher, unless release 0.1.0 or a repair wrote it. */
static enum err check_publisher(struct queue *queue, struct bytes row)
{
    const struct caller *caller = &queue->ctx->caller;
    struct queue_message message;
    struct bytes publisher;
    uint8_t table;
    TRY(queue_message_read(row, &message));
    struct queue_key time = delayed_time(queue->tid, &message, &table);
    TRY(rows_get(queue->rows, table, key_of(&time), &publisher));
    if (bytes_eq(publisher, id_bytes(&caller->account)) || topic_allows(&queue->topic, caller, USE_MANAGE)) {
        return OK;
    }
    return context_limit(queue->ctx, ERR_FORBIDDEN,
                         "Only the message's publisher, the topic's owner or an administrator can cancel it");
}

static enum err refuse_undelayed(struct queue *queue, uint64_t id)
{
    struct queue_message message;
    uint64_t number;
    TRY(queue_number_of(queue->rows, queue->tid, id, &number));
    TRY(queue_message_load(queue, number, &message));
    TRY(message.id == id ? OK : ERR_NOT_FOUND);
    return context_limit(queue->ctx, ERR_CONFLICT,
                         "The message is already available to consumers: only a delayed message can be cancelled");
}

enum err cancel_reduce(struct command_context *ctx, const void *raw, struct reply *reply)
{
    uint64_t id = (uint64_t)((const struct cancel_ask *)raw)->message;
    struct queue queue;
    struct bytes row;
    (void)reply;
    TRY(queue_open(&queue, ctx, ctx->key));
    TRY(topic_allows(&queue.topic, &ctx->caller, USE_PUBLISH) ? OK : ERR_FORBIDDEN);
    struct queue_key key = queue_key(queue.tid, ROW_DELAYED);
    key_u64_add(&key, id);
    enum err err = rows_get(ctx->rows, TABLE_QUEUE, key_of(&key), &row);
    if (err != OK) {
        return err == ERR_NOT_FOUND ? refuse_undelayed(&queue, id) : err;
    }
    TRY(check_publisher(&queue, row));
    TRY(queue_delete_delayed(&queue, id));
    TRY(queue_release_dedup_id(&queue, id));
    return queue_save(&queue);
}

static enum err cancel_send(struct procedure *p)
{
    const struct queue_message_id_in *in = p->in;
    struct cancel_state *st = p->state;
    unsigned partition;
    uint64_t id;
    if (!queue_message_id_parse(in->id, &partition, &id) || id > INT64_MAX) {
        return ERR_NOT_FOUND;
    }
    FIELD_SET(cancel_ask_fields, &st->ask, struct cancel_ask, message, (int64_t)id);
    for (unsigned shard = 0; shard < st->client.shards; shard++) {
        if (client_partition(p, shard) == partition) {
            procedure_command(p, KIND_QUEUE, QUEUE_DO_CANCEL, client_address(p, shard), &st->ask, true);
            return OK;
        }
    }
    return ERR_NOT_FOUND;
}

const struct step cancel_steps[] = {
    {"find", client_find_to_publish, false}, {"send", cancel_send, false}, {"answer", procedure_answer, false}, {0}};
