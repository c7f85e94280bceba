/* Stores a group's dead-letter topic, and moves dead letters there. */
#include "actors/queue/control/dead_letter_topic.h"

#include "actors/features.h"
#include "actors/queue/queue.h"
#include "actors/queue/reducers/routing_slip.h"
#include "actors/queue/rows/job_note.h"
#include "actors/queue/rows/last_error.h"
#include "actors/queue/rows/metadata.h"
#include "node/codec/field_map.h"

enum { MOVE_WORK = 4 }; /* in moves: the outbox row, the note, and erasing */

enum err dead_letter_topic_find(struct rows *rows, const struct topic *topic, uint32_t gid,
                                struct dead_letter_topic *out)
{
    struct queue_key key = queue_group_key((uint64_t)topic->tid, gid, ROW_DEAD_LETTER_TOPIC);
    struct bytes value;
    TRY(rows_get(rows, TABLE_QUEUE_GROUP, key_of(&key), &value));
    TRY(value.len > sizeof out->sender ? OK : ERR_CORRUPT);
    TRY(bytes_start_with(value, id_bytes(&topic->owner)) ? OK : ERR_NOT_FOUND);
    *out = (struct dead_letter_topic){topic->owner,
                                      bytes_of(value.ptr + sizeof out->sender, value.len - sizeof out->sender)};
    return OK;
}

enum err dead_letter_topic_of(struct rows *rows, struct bytes topic, struct bytes group, struct dead_letter_topic *out)
{
    struct topic settings;
    uint32_t gid;
    TRY(topic_find(rows, topic, &settings));
    TRY(queue_group_find_gid(rows, (uint64_t)settings.tid, group, &gid));
    return dead_letter_topic_find(rows, &settings, gid, out);
}

enum err dead_letter_topic_put(struct queue *queue, struct queue_group *group, const struct dead_letter_topic *target)
{
    struct queue_key key = queue_group_key(queue->tid, group->gid, ROW_DEAD_LETTER_TOPIC), value = {.len = 0};
    key_bytes_add(&value, id_bytes(&target->sender));
    key_bytes_add(&value, target->name);
    group->state.control.moves_dead = target->name.len > 0;
    group->changed = true;
    enum err err = target->name.len > 0 ? rows_put(queue->rows, TABLE_QUEUE_GROUP, key_of(&key), key_of(&value))
                                        : rows_del(queue->rows, TABLE_QUEUE_GROUP, key_of(&key));
    return err == ERR_NOT_FOUND ? OK : err;
}

/* A header is left out if the message has no room for it. */
static void add_header(struct field_map_draft *draft, struct bytes name, struct bytes value)
{
    static const struct field any = {.max = LIMIT_QUEUE_MESSAGE_HEADERS, .flags = FIELD_TEXT};
    enum map_fault fault = field_map_add(draft, &any, name, value);
    (void)fault;
}

/* The message's own headers, then where and why it died. Those of an earlier death are replaced. */
static struct bytes headers_of(const struct queue *queue, const struct queue_group *group,
                               const struct queue_message *message, const struct dead *dead, struct bytes error)
{
    struct field_map_draft draft = {0};
    struct field_map own = field_map_of(message->headers);
    struct bytes name, value;
    struct buf id = {0}, attempts = {0};
    while (field_map_next(&own, &name, &value)) {
        if (!bytes_start_with(name, BYTES_LIT(DEAD_LETTER_HEADER))) {
            add_header(&draft, name, value);
        }
    }
    queue_message_id_add(&id, queue->ctx->partition, message->id);
    buf_add_u64(&attempts, dead->attempts);
    add_header(&draft, BYTES_LIT(DEAD_LETTER_HEADER "topic"), queue->name);
    add_header(&draft, BYTES_LIT(DEAD_LETTER_HEADER "group"), group->name);
    add_header(&draft, BYTES_LIT(DEAD_LETTER_HEADER "id"), buf_bytes(&id));
    add_header(&draft, BYTES_LIT(DEAD_LETTER_HEADER "reason"), bytes_str(death_names[dead->reason]));
    add_header(&draft, BYTES_LIT(DEAD_LETTER_HEADER "attempts"), buf_bytes(&attempts));
    if (error.len > 0) {
        add_header(&draft, BYTES_LIT(DEAD_LETTER_HEADER "error"), error);
    }
    buf_free(&id);
    buf_free(&attempts);
    return field_map_end(&draft, queue->ctx->arena);
}

static struct bytes slip_to(const struct dead_letter_topic *target, struct arena *arena)
{
    const struct caller sender = dead_letter_sender(target->sender);
    struct buf names = {0};
    field_strings_begin(&names, 1);
    field_strings_add(&names, target->name);
    struct bytes slip = routing_slip_sign(routing_slip_make(buf_bytes(&names), arena), &sender, arena);
    buf_free(&names);
    return slip;
}

enum err dead_letter_send(struct queue *queue, struct queue_group *group, uint64_t number, struct queue_message message,
                          const struct dead_letter_topic *target, struct returned_past past)
{
    const unsigned partition = partition_of_name(target->name, queue->ctx->partitions);
    struct buf image = {0};
    message.destinations = slip_to(target, queue->ctx->arena);
    message.flags |= QUEUE_MESSAGE_TO_OWNER;
    message.expires_at = 0;
    message.lease_s = 0;
    queue_message_add(&image, &message);
    queue->moves += MOVE_WORK + queue_extra_work(queue->ctx, image.len);
    enum err err = routing_slip_send(queue, group, number, partition, buf_bytes(&image), past);
    buf_free(&image);
    return err;
}

static enum err send_copy(struct queue *queue, struct queue_group *group, uint64_t number, const struct dead *dead,
                          const struct dead_letter_topic *target)
{
    struct queue_message message;
    struct message_metadata metadata;
    struct bytes error;
    TRY(queue_message_load(queue, number, &message));
    TRY(last_error_find(queue->rows, queue->tid, group->gid, number, &error));
    message_metadata_read(&message, &metadata);
    if (queue->topic.keep_metadata || metadata.origin_topic.len > 0) {
        if (queue->ctx->known >= SQS_DELIVERY_SINCE) {
            METADATA_SET(&metadata, earlier_attempts,
                         (metadata.origin_topic.len > 0 ? metadata.earlier_attempts : 0) + dead->attempts);
        }
        METADATA_SET(&metadata, origin_topic, queue->name);
        if (id_is_none(metadata.origin_uid)) {
            METADATA_SET(&metadata, origin_uid, message_uid(&queue->topic, queue->ctx->partition, message.id));
        }
    }
    if (queue->ctx->known >= MOVE_BACK_SINCE) {
        METADATA_SET(&metadata, origin_topic, queue->name);
        METADATA_SET(&metadata, origin_group, group->name);
    }
    if (queue->ctx->known >= MOVED_SLIP_SINCE && metadata.origin_slip.len > 0) {
        METADATA_SET(&metadata, has_died_again, true);
    } else {
        FIELD_CLEAR(message_metadata_fields, &metadata, struct message_metadata, origin_slip);
    }
    if (queue->ctx->known >= SLIP_RESUME_SINCE && message.destinations.len > 0) {
        METADATA_SET(&metadata, origin_slip, message.destinations);
    }
    message.flags &= (uint8_t)~QUEUE_MESSAGE_MOVED;
    message.headers =
        message_headers_with(headers_of(queue, group, &message, dead, error), &metadata, queue->ctx->arena);
    return dead_letter_send(queue, group, number, message, target,
                            (struct returned_past){.attempts = dead->attempts, .has_died = true});
}

enum err dead_letter_move(struct queue *queue, struct queue_group *group, uint64_t number, const struct dead *dead)
{
    struct dead_letter_topic target;
    struct dead gone;
    enum err err = dead_letter_topic_find(queue->rows, &queue->topic, group->gid, &target);
    if (err == ERR_NOT_FOUND) {
        return queue_group_keep_dead(queue, group, number, *dead, dead->at + queue->topic.retention_ms);
    }
    TRY(err);
    TRY(send_copy(queue, group, number, dead, &target));
    TRY(job_note_ending(queue, group, number, JOB_END_MOVED, dead));
    TRY(queue_group_undead(queue, group, number, &gone));
    TRY(queue_let_go(queue, number));
    return job_note_end(queue, group, number, JOB_END_MOVED);
}
