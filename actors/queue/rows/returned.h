/* Dead letters that came back from their next topic (routing_slip.h). Such a ROW_RETURNED holds a struct dead and the
 * whole message, so it needs byte counters of its own: ROW_RETURNED_SIZE for a group, and topic_state.returned_bytes.
 * Rows from before RETURNED_SIZE_SINCE are in neither; topic_usage.c estimates them. */
#ifndef BELFRY_ACTORS_QUEUE_RETURNED_H
#define BELFRY_ACTORS_QUEUE_RETURNED_H

#include "actors/queue/rows/group.h"

/* ROW_RETURNED_SIZE, unless both are 0. */
struct returned_size {
    struct fieldset set;
    int64_t count, bytes;
};
enum err returned_size_find(struct rows *rows, uint64_t tid, uint32_t gid, struct returned_size *out) MUST_USE;

struct queue_key returned_key(const struct queue *queue, const struct queue_group *group, uint64_t number);
/* Why the next topic did not take the message. Stored in dead.crashes. */
enum returned_cause { RETURNED_UNKNOWN, RETURNED_MISSING, RETURNED_FORBIDDEN, RETURNED_FULL };
/* What a message takes along, in case it comes back. It is ignored before RETURNED_CAUSE_SINCE. */
struct returned_past {
    uint32_t attempts;
    bool has_died; /* `died` has counted it */
    enum returned_cause cause;
};
/* The last_error of a stored row: the consumer's, or else the cause. */
struct bytes returned_last_error(struct bytes row);
/* A return is never refused. So these rows take room from later publishes, or else, with drop_oldest, they have as much
 * room again as the topic's limits allow. Before RETURNED_KEPT_SINCE a group had LIMIT_RETURNED of them. */
bool returned_is_at_limit(const struct queue *queue, const struct queue_group *group);
enum err returned_room_taken(struct queue *queue, struct returned_size *out) MUST_USE;
/* Drops the oldest if the group is at its limit. */
enum err returned_put(struct queue *queue, struct queue_group *group, uint64_t number, struct bytes image,
                      struct returned_past past) MUST_USE;
/* `row` is the stored value. */
enum err returned_erase(struct queue *queue, struct queue_group *group, uint64_t number, struct bytes row) MUST_USE;
/* Subtracts the rows of a group that is about to be swept. */
enum err returned_end_group(struct queue *queue, const struct queue_group *group) MUST_USE;

/* Compares the counters with the rows. All groups must be loaded. Errors: ERR_CORRUPT. */
enum err returned_check(struct queue *queue) MUST_USE;
/* Counts a group's rows again, and adds them to the topic's counter. */
enum err returned_repair(struct queue *queue, struct queue_group *group) MUST_USE;

#define DEAD_LETTER_HEADER "dead-letter-" /* begins the headers that say where and why a message died */

#endif
