/* Keeps a topic's partition within max_messages and max_bytes. Finished messages go first; then, with drop_oldest, the
 * oldest ones. */
#ifndef BELFRY_ACTORS_QUEUE_CAPACITY_H
#define BELFRY_ACTORS_QUEUE_CAPACITY_H

#include "actors/queue/rows/group.h"

struct room_need {
    uint64_t count, bytes;
    bool has_unique_ids;
};

/* Makes room for new messages. In a coalesced command it may return COALESCED_DEFERRED, and then replaces the content
 * of `continuation`. Errors: ERR_TOPIC_FULL, and there also SURVEY_NEEDED. The topic must still be saved. */
enum err queue_make_room(struct queue *queue, struct room_need need, struct buf *continuation) MUST_USE;
/* Goes on with queue->continuation, in a command that came without its item. Returns COALESCED_DEFERRED. */
enum err queue_resume_room(struct queue *queue, struct buf *continuation) MUST_USE;
/* Whether a partition holds more than these settings allow. */
bool topic_is_over_capacity(const struct topic *topic, const struct topic_state *state);
/* Erases at most one message of a topic that is over capacity. *out_more: another call may erase more. */
enum err queue_shrink(struct queue *queue, bool *out_more) MUST_USE;

#endif
