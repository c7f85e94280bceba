/* "unique_mode": "latest". Such a message replaces the last one with its unique_id, unless a group has started that.
 * Otherwise it is stored as that one's successor. Both have the same key hash, so each group runs them in turn, and
 * a successor is an ordinary message to every other rule. */
#ifndef BELFRY_ACTORS_QUEUE_SUCCESSOR_H
#define BELFRY_ACTORS_QUEUE_SUCCESSOR_H

#include "actors/queue/reducers/unique.h"

struct replaceable {
    uint64_t id; /* 0: none */
    size_t bytes;
};
/* What one request has looked up, so that it reads no message again. Only `len` needs initialising. */
struct successor_cache {
    size_t len;
    uint64_t ids[LIMIT_BATCH];
    uint32_t bytes[LIMIT_BATCH]; /* before the request; 0: it cannot be replaced */
};

/* Finds the message that a new one with this digest of a unique_id replaces. */
enum err successor_find(struct queue *queue, struct successor_cache *cache, const uint8_t digest[UNIQUE_DIGEST_BYTES],
                        struct replaceable *out) MUST_USE;
/* Overwrites the message with the id of `newer`. If that cannot take its place in the order of delivery, the message is
 * only erased, and the caller stores `newer`. */
enum err successor_replace(struct queue *queue, struct queue_message newer, bool is_delayed,
                           bool *out_is_stored) MUST_USE;
/* The group seeks or is deleted, and so forgets what it has received. Its consumers may remember those ids, and would
 * discard a new body as a duplicate. So no message that it may have received is replaced from now on. */
enum err successor_end_group(struct queue *queue, const struct queue_group *group) MUST_USE;

#endif
