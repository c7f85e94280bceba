/* Keeps a topic's partition within max_messages and max_bytes. Finished messages go first; then, with drop_oldest, the
 * oldest ones. */
#ifndef BELFRY_ACTORS_QUEUE_CAPACITY_H
#define BELFRY_ACTORS_QUEUE_CAPACITY_H

#include "actors/queue/group.h"

/* Makes room for new messages. Errors: ERR_TOPIC_FULL, after which the topic must still be saved. */
enum err queue_make_room(struct queue *queue, uint64_t count, uint64_t bytes) MUST_USE;
/* Whether a partition holds more than these settings allow. */
bool topic_is_over_capacity(const struct topic *topic, const struct topic_state *state);
/* Erases at most one message of a topic that is over capacity. *out_more: another call may erase more. */
enum err queue_shrink(struct queue *queue, bool *out_more) MUST_USE;

#endif
