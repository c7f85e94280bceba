/* ROW_HOLD: the messages for which the later ones of their key wait. That is one message, or a batch: several that one
 * receive took in their order (RECEIVE_KEY_BATCHES). One that returns leaves the batch, and is parked. It joins again,
 * as ready, when no earlier message is in the batch; before JOB_PROGRESS_SINCE, only when the batch is empty. */
#ifndef BELFRY_ACTORS_QUEUE_KEY_HOLD_H
#define BELFRY_ACTORS_QUEUE_KEY_HOLD_H

#include "actors/queue/rows/group.h"

struct key_hold {
    size_t len; /* 0: the key is free */
    bool is_batch;
    uint64_t numbers[LIMIT_KEY_BATCH + 1]; /* the row; that of a batch ends with a 0 */
};

/* Errors: ERR_CORRUPT. */
enum err key_hold_read(struct bytes row, struct key_hold *out) MUST_USE;
enum err key_hold_find(struct queue *queue, const struct queue_group *group, uint64_t key_hash,
                       struct key_hold *out) MUST_USE;
bool key_hold_has(const struct key_hold *hold, uint64_t number);
/* Whether `number` may join as the successor of `previous`, or with 0 as the first: no holder is between them. */
bool key_hold_admits(const struct key_hold *hold, uint64_t previous, uint64_t number);
/* A second message makes the hold a batch. */
enum err key_hold_join(struct queue *queue, const struct queue_group *group, uint64_t key_hash,
                       uint64_t number) MUST_USE;
/* The message need not be in the hold. */
enum err key_hold_leave(struct queue *queue, const struct queue_group *group, uint64_t key_hash, uint64_t number,
                        bool *out_is_free) MUST_USE;

#endif
