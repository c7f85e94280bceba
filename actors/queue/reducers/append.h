/* The way into a topic for reducers: schedules, the event route, and messages from other topics. */
#ifndef BELFRY_ACTORS_QUEUE_APPEND_H
#define BELFRY_ACTORS_QUEUE_APPEND_H

#include "actors/queue/queue.h"
#include "actors/queue/reducers/message_source.h"

struct append_request {
    enum message_source source;
    struct bytes topic; /* in the command's partition */
    struct caller publisher;
    struct bytes item; /* from message_encode, which a procedure runs, so that a later release may change it */
    /* Optional, from survey_take. Without it, every group of a topic with several partitions holds its unique ids. */
    struct bytes survey;
    /* SOURCE_FORWARDED has these in place of an item. */
    const struct queue_message *message;
    size_t bytes; /* that it had on its way, and needs room for */
};
struct appended {
    enum err refusal;    /* such as ERR_NOT_FOUND, ERR_FORBIDDEN or ERR_TOPIC_FULL: the command can go on */
    bool is_tenant_full; /* ERR_TOPIC_FULL is for the tenant's backlog */
    uint64_t id;         /* of an item's message, or of the one that it duplicates */
    bool is_duplicate;   /* false before JOB_OPTIONS_SINCE */
    unsigned elsewhere;  /* unless 0, nothing was stored: a forwarded message's key belongs to this partition */
    /* If the item's unique_id was held: the group that has not finished that message, in the command's arena. Empty if
     * the message is delayed, if the topic has no group, and before SPARE_GROUPS_SINCE. */
    struct bytes blocking_group;
};
/* Checks the permission and the topic's capacity, and stores one message. It is never deferred. The topic must not be
 * open. An error must fail the command. */
enum err topic_append(struct command_context *ctx, const struct append_request *request, struct appended *out) MUST_USE;

/* Its last part, without the checks: for a forwarded message that returns to the open topic that it has left. */
enum err queue_store_forwarded(struct queue *queue, struct queue_message message) MUST_USE;

#endif
