/* Addresses a moved dead letter to the group in which it died. */
#include "actors/queue/control/move_back.h"

#include "actors/features.h"
#include "actors/queue/control/dead_letter_topic.h"
#include "actors/queue/queue.h"
#include "actors/queue/rows/metadata.h"

#define FORGET(member) FIELD_CLEAR(message_metadata_fields, &metadata, struct message_metadata, member)

static struct bytes name_in_header(const struct queue_message *message, const char *header)
{
    struct bytes name = message_header(message, header);
    return topic_name_is_good(name) ? name : BYTES_NONE;
}

struct bytes move_back_address(const struct queue *queue, struct bytes to, bool resumes_slips,
                               struct queue_message *message)
{
    struct message_metadata metadata;
    message_metadata_read(message, &metadata);
    struct bytes origin = metadata.origin_topic, group = metadata.origin_group;
    if (queue->ctx->known < MOVE_BACK_SINCE) {
        return to.len > 0 ? to : origin;
    }
    FORGET(only_group);
    FORGET(claimed_via);
    FORGET(resumes_slip);
    bool is_private = !queue->topic.publish_all && queue->topic.publish_ids.len == 0;
    if (group.len == 0 && (origin.len > 0 || is_private)) {
        group = name_in_header(message, DEAD_LETTER_HEADER "group");
        if (origin.len == 0 && group.len > 0) {
            origin = name_in_header(message, DEAD_LETTER_HEADER "topic");
        }
    }
    if (to.len == 0 && metadata.origin_topic.len == 0) {
        METADATA_SET(&metadata, claimed_via, queue->name);
    }
    const bool returns = group.len > 0 && (to.len == 0 || bytes_eq(to, origin));
    const bool keeps_all_slips = queue->ctx->known >= MOVED_SLIP_SINCE;
    if (returns) {
        METADATA_SET(&metadata, only_group, group);
    }
    if (keeps_all_slips && message->destinations.len > 0) {
        METADATA_SET(&metadata, origin_slip, message->destinations);
    }
    const bool resumes = keeps_all_slips ? !(returns && metadata.has_died_again) : returns && resumes_slips;
    if (resumes && metadata.origin_slip.len > 0) {
        METADATA_SET(&metadata, resumes_slip, true);
    }
    message->headers = message_headers_with(message->headers, &metadata, queue->ctx->arena);
    return to.len > 0 ? to : origin;
}

enum err move_back_admit(struct queue *queue, struct queue_message *message)
{
    struct message_metadata metadata;
    uint32_t gid;
    message_metadata_read(message, &metadata);
    if (metadata.claimed_via.len > 0) {
        struct dead_letter_topic target = {0};
        enum err err = dead_letter_topic_of(queue->rows, queue->name, metadata.only_group, &target);
        TRY(err == ERR_NOT_FOUND ? OK : err);
        TRY(bytes_eq(target.name, metadata.claimed_via) ? OK : ERR_FORBIDDEN);
    }
    /* Without retain_acked there is no other group, and a later one inherits the backlog. */
    enum err err = metadata.only_group.len > 0 && queue->topic.retain_acked
                       ? queue_group_find_gid(queue->rows, queue->tid, metadata.only_group, &gid)
                       : ERR_NOT_FOUND;
    if (err != ERR_NOT_FOUND) {
        return err;
    }
    message->flags &= (uint8_t)~QUEUE_MESSAGE_MOVED; /* for all groups: one may have replaced a deleted one */
    return OK;
}

enum err move_back_pass_others(struct queue *queue, const struct queue_message *message)
{
    if ((message->flags & QUEUE_MESSAGE_MOVED) == 0 || budget_is_spent(queue->ctx)) {
        return OK;
    }
    TRY(queue_all_groups(queue));
    for (struct queue_group *group = queue->groups; group != NULL; group = group->next) {
        const struct queue_group_state *state = &group->state;
        struct taken taken;
        bool more;
        if (state->passed + 1 == queue->state.available && state->ready + state->parked == 0 &&
            move_back_excludes(message, group->name)) {
            enum err err = receive_take(queue, group, &taken, &more);
            if (err != ERR_NOT_FOUND) {
                return err == OK ? ERR_CORRUPT : err; /* its counters say that it has no other message */
            }
        }
    }
    return OK;
}

struct bytes move_back_group(const struct queue_message *message)
{
    struct message_metadata metadata;
    if ((message->flags & QUEUE_MESSAGE_MOVED) == 0) {
        return BYTES_NONE;
    }
    message_metadata_read(message, &metadata);
    return metadata.only_group;
}
