/* The reason that a consumer gave with its last nack of a message (ROW_LAST_ERROR). It is kept until the group has
 * finished the message, or its dead letter is redriven or removed. */
#ifndef BELFRY_ACTORS_QUEUE_LAST_ERROR_H
#define BELFRY_ACTORS_QUEUE_LAST_ERROR_H

#include "actors/queue/rows/group.h"

/* The text points into the row. It is empty if there is none. */
enum err last_error_find(struct rows *rows, uint64_t tid, uint32_t gid, uint64_t number, struct bytes *out) MUST_USE;
enum err last_error_put(struct queue *queue, struct queue_group *group, uint64_t number, struct bytes text) MUST_USE;
/* There need not be one. */
enum err last_error_forget(struct queue *queue, struct queue_group *group, uint64_t number) MUST_USE;

#endif
