/* Creates and ends the consumer groups of an open topic. */
#ifndef BELFRY_ACTORS_QUEUE_GROUP_LIFECYCLE_H
#define BELFRY_ACTORS_QUEUE_GROUP_LIFECYCLE_H

#include "actors/queue/rows/group.h"

enum err queue_group_new(struct queue *queue, struct bytes name, struct queue_group **out) MUST_USE;
/* The same for a seek, which calls erasure_catch_up itself. */
enum err queue_group_recreate(struct queue *queue, struct bytes name, struct queue_group **out) MUST_USE;
/* The one of that name; made if it is not there yet. Errors: ERR_LIMIT_REACHED; ERR_NOT_FOUND if the topic has copies,
 * whose groups begin at its home (topic_sync.h). */
enum err queue_group_for(struct queue *queue, struct bytes name, struct queue_group **out) MUST_USE;
bool queue_may_add_group(const struct topic *topic, const struct topic_state *state);
/* Names the limit that a further group would exceed. */
const char *queue_group_limit_text(const struct topic *topic);
/* All that the group remembers ends; its rows are swept. */
enum err queue_group_end(struct queue *queue, struct queue_group *group) MUST_USE;
/* After queue_group_end in a seek: tells the sweep of the old group from which number on its messages run again. */
enum err queue_group_store_replay(struct queue *queue, const struct queue_group *old, uint64_t from) MUST_USE;
/* Reads that number from a TIME_SWEEP; 0: none. */
enum err queue_group_find_replay(struct rows *rows, struct bytes sweep, uint64_t *out) MUST_USE;

#endif
