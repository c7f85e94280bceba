/* Lets rows that expire one after another be erased together (actors/shared/erasure_time.h). Otherwise each publish
 * to an old topic costs two more Raft rounds: one when its key expires, and one when its retention ends.
 *
 * Invariant: a message outlives its time only while every group has finished it, so it is never delivered late. A
 * finished message becomes unfinished only for a new or a sought group, and erasure_catch_up precedes both. Lookups of
 * deduplication ids and deliveries of messages with a time to live compare the time themselves. */
#ifndef BELFRY_ACTORS_QUEUE_BATCHED_ERASURE_H
#define BELFRY_ACTORS_QUEUE_BATCHED_ERASURE_H

#include "actors/queue/rows/group.h"

/* Sets TIME_RETAIN for the message whose retention ends next, at `end_ms`. */
enum err erasure_schedule_retention(struct queue *queue, uint64_t number, int64_t end_ms) MUST_USE;
/* Finds that message. Errors: ERR_NOT_FOUND. */
enum err erasure_find_oldest(struct queue *queue, uint64_t *out_number, int64_t *out_end_ms) MUST_USE;
/* Erases the messages that wait for their batch, and makes TIME_RETAIN exact again. Adds to *erased how many of them
 * had the number `from` or a greater one. */
enum err erasure_catch_up(struct queue *queue, uint64_t from, uint64_t *erased) MUST_USE;
/* Erases the expired rows that a longer retention or deduplication window in `next` would bring back. */
enum err erasure_prepare_settings(struct queue *queue, const struct topic *next) MUST_USE;

#endif
