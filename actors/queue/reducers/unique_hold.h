/* Keeps a unique job from running beside its cancelled predecessor. Since JOB_ENDS_SINCE.
 *
 * A cancellation erases the message, which frees its unique_id, but the handler runs until its next extension. So the
 * lease then holds the key hash that `unique_mode: latest` derives from the id. While a group has that hold, a new
 * message with the id and without a key gets the same hash, and waits as for any key. */
#ifndef BELFRY_ACTORS_QUEUE_UNIQUE_HOLD_H
#define BELFRY_ACTORS_QUEUE_UNIQUE_HOLD_H

#include "actors/queue/reducers/unique.h"
#include "actors/queue/rows/delivery.h"

/* The group has this message in flight, and it is about to be erased. Only the numbers of `message` are read. */
enum err unique_hold_begin(struct queue *queue, struct queue_group *group, uint64_t number,
                           const struct queue_message *message, struct delivery_ref found) MUST_USE;
/* Gives a new unique message the key hash of such a hold, if there is one. */
enum err unique_hold_join(struct queue *queue, const uint8_t digest[UNIQUE_DIGEST_BYTES],
                          struct queue_message *message) MUST_USE;

#endif
