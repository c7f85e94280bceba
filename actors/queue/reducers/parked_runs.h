/* Lets a receive pass the backlog of blocked keys without visiting each message.
 *
 * A span (struct key_span) says that a range of messages has only a few keys. Publishing keeps the newest span in the
 * topic's state, and stores a long one when it ends. A receive can then look up the next message of each key, and park
 * everything before the first that is not blocked.
 *
 * A run is the result for one key: a parked message, its head, and all later messages of that key below an end number.
 * Only the head has rows. Both hold the end, so a repair survives the loss of either: ROW_PARKED as its value, and
 * ROW_PENDING negated in `until`. When a message leaves a run, the next one becomes a head. */
#ifndef BELFRY_ACTORS_QUEUE_PARKED_RUNS_H
#define BELFRY_ACTORS_QUEUE_PARKED_RUNS_H

#include "actors/queue/rows/group.h"

/* Adds the newest message to the topic's span. A key_hash of 0 ends the span. */
enum err key_span_append(struct queue *queue, uint64_t number, uint64_t key_hash) MUST_USE;
/* Erases the stored span that ends with this message, if any. */
enum err key_span_forget(struct queue *queue, uint64_t number) MUST_USE;

/* 0: the message is in no run. */
static inline uint64_t parked_run_end(const struct pending *pending)
{
    return pending->state == PENDING_PARKED && pending->until < 0 ? (uint64_t)-pending->until : 0;
}
/* Moves the group's cursor past messages that must all wait, if a span allows that, and parks them as runs. */
enum err parked_runs_skip(struct queue *queue, struct queue_group *group, bool *out_moved) MUST_USE;
/* Finds a message that follows the head of a run. Errors: ERR_NOT_FOUND. */
enum err parked_run_find(struct queue *queue, const struct queue_group *group, uint64_t number, uint64_t key_hash,
                         struct pending *out) MUST_USE;
/* queue_group_unpend for any message of a run. */
enum err parked_run_leave(struct queue *queue, struct queue_group *group, uint64_t number,
                          const struct pending *pending) MUST_USE;
/* Advances *number to the next message of that key below `end`. Errors: ERR_NOT_FOUND. */
enum err parked_run_next(struct queue *queue, uint64_t key_hash, uint64_t end, uint64_t *number) MUST_USE;

#endif
