/* Changes of one partition's topic or group as a whole. They check no permission, and send no copies. */
#ifndef BELFRY_ACTORS_QUEUE_MANAGE_H
#define BELFRY_ACTORS_QUEUE_MANAGE_H

#include "actors/queue/queue.h"

/* Stores the home's settings, in a partition that lacks the topic or has it. */
enum err topic_create_copy(struct command_context *ctx, struct topic *topic) MUST_USE;
enum err topic_change_copy(struct queue *queue, struct topic *topic) MUST_USE;
/* The queue must not be saved afterwards. */
enum err topic_erase(struct queue *queue) MUST_USE;
/* Deletes, seeks or pauses the group. Errors: ERR_CONFLICT, as group_seek. */
enum err queue_group_act(struct queue *queue, struct queue_group *group, const struct queue_group_ask *in) MUST_USE;
/* `if_published` of erase_condition.h, in a command that has written nothing yet. Errors: ERR_PRECONDITION_FAILED. */
enum err queue_check_published(const struct queue *queue, int64_t published) MUST_USE;
#define PUBLISHED_MEANWHILE "A message was published meanwhile: count again"
#define QUEUE_CHECK_PUBLISHED(queue, fields, in, type) \
    (FIELD_HAS(fields, in, type, if_published) ? queue_check_published(queue, (in)->if_published) : OK)
/* The number before which a purge or a seek applies in this shard. `ends` has a big-endian one for each shard, or is
 * empty for all messages. */
uint64_t queue_counted_end(const struct queue *queue, struct bytes ends);

#endif
