/* Writes and erases the rows of a topic's messages (queue.md, "Message rows"). It leaves counters and indexes to
 * message_store.c. */
#ifndef BELFRY_ACTORS_QUEUE_MESSAGE_ROWS_H
#define BELFRY_ACTORS_QUEUE_MESSAGE_ROWS_H

#include "actors/queue/rows/group.h"

/* Stores the topic's newest message. If `may_share`, it may wait for a run, and its parts must last until queue_save.
 */
enum err message_rows_add(struct queue *queue, uint64_t number, const struct queue_message *message,
                          bool may_share) MUST_USE;
/* Errors: ERR_NOT_FOUND. */
enum err message_rows_erase(struct queue *queue, uint64_t number) MUST_USE;
/* TIME_SPLIT: the remaining messages of the run that ends with this number get their own rows, so the erased ones
 * leave the state. Errors: ERR_NOT_FOUND. */
enum err message_rows_split(struct queue *queue, uint64_t last) MUST_USE;
/* Writes what waits; a part of queue_save. */
enum err message_rows_save(struct queue *queue) MUST_USE;
/* Call it before a row of a deleted topic is swept: erases the row's time, and stops counting it. */
enum err message_rows_forget(struct rows *rows, struct bytes key, struct bytes value) MUST_USE;

/* How many more messages than rows TABLE_QUEUE_MESSAGE has in this partition. */
enum err message_rows_surplus(struct rows *rows, int64_t *out) MUST_USE;

/* Checks runs, marks, their times and the surplus of a partition. Errors: ERR_CORRUPT. */
enum err message_rows_check(struct rows *rows) MUST_USE;
/* Checks that a TIME_SPLIT has its marks. Errors: ERR_CORRUPT, ERR_NOT_FOUND. */
enum err message_rows_check_time(struct rows *rows, uint64_t tid, uint64_t last, int64_t at) MUST_USE;
/* After corruption: erases marks whose run is lost, and counts the surplus again. */
enum err message_rows_repair(struct rows *rows) MUST_USE;
/* After corruption: gives all marks their times again. */
enum err message_rows_repair_times(struct rows *rows) MUST_USE;

#endif
