/* Stores and erases the messages of an open topic, with their indexes and times. */
#ifndef BELFRY_ACTORS_QUEUE_MESSAGE_STORE_H
#define BELFRY_ACTORS_QUEUE_MESSAGE_STORE_H

#include "actors/queue/rows/group.h"

/* Counts a delayed message that is added (by = 1) or removed (-1). */
void queue_count_delayed(struct topic_state *state, uint64_t id, size_t size, int by);

/* The number of the message with that id; it need not be there. */
enum err queue_number_of(struct rows *rows, uint64_t tid, uint64_t id, uint64_t *out) MUST_USE;
/* Becomes available, with the next number, which is its id if it has none. Its parts must not be rows'. */
enum err queue_append(struct queue *queue, struct queue_message message) MUST_USE;
/* The same for a message whose parts last until queue_save: it may share a row with its neighbours. */
enum err queue_append_to_run(struct queue *queue, struct queue_message message) MUST_USE;
/* Stores `message` in the place of `old`. Both have the same id, priority, tenant and key hash, which is not 0. */
enum err queue_overwrite(struct queue *queue, uint64_t number, const struct queue_message *old,
                         struct queue_message message) MUST_USE;
/* The times of a delayed one with a date, as they will be by now_ms if no clock is set until then. */
void queue_undate(const struct queue *queue, struct queue_message *message);
/* The delayed one with that id becomes available. Errors: ERR_NOT_FOUND. */
enum err queue_undelay(struct queue *queue, uint64_t id) MUST_USE;
/* The same before its time: its time to live begins now. */
enum err queue_undelay_early(struct queue *queue, uint64_t id) MUST_USE;
/* Erases the delayed one with that id. Errors: ERR_NOT_FOUND. */
enum err queue_delete_delayed(struct queue *queue, uint64_t id) MUST_USE;
/* Moves the topic's only time of that type, which *at records; 0: none. */
enum err queue_move_time(struct queue *queue, enum queue_time type, int64_t *at, int64_t to) MUST_USE;
/* When the oldest message is looked at. */
enum err queue_retain_at(struct queue *queue, int64_t at) MUST_USE;
/* When the oldest dedup_id is looked at. */
enum err queue_dedup_at(struct queue *queue, int64_t at) MUST_USE;
/* Erases it, whatever groups still had to do with it: that is counted as dropped, or as expired. */
enum err queue_drop(struct queue *queue, uint64_t number, enum drop_reason reason) MUST_USE;
enum err queue_lose(struct queue *queue, uint64_t number, enum drop_reason reason) MUST_USE;
/* Erases one that no group has anything to do with. */
enum err queue_remove(struct queue *queue, uint64_t number, const struct queue_message *message) MUST_USE;
/* Erases one that the only group is through with. Errors: ERR_NOT_FOUND. */
enum err queue_erase(struct queue *queue, uint64_t number) MUST_USE;
/* The row of a message that is kept: the indexes that lead to it. */
enum err queue_index(struct queue *queue, uint64_t number, const struct queue_message *message) MUST_USE;
/* The kept message with that key before that one; 0: there is none. */
enum err queue_before_in_key(struct queue *queue, uint64_t key_hash, uint64_t number, uint64_t *out) MUST_USE;
/* Is any message apart kept with that priority? */
enum err queue_has_priority(struct queue *queue, uint32_t priority, bool *out) MUST_USE;
/* The sweep goes on later by itself. */
enum err queue_room_at(struct queue *queue, int64_t at) MUST_USE;

#endif
