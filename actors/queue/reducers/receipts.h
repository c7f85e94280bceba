/* Tells a repeated acknowledgement from one whose lease was lost, although an acknowledgement leaves no row. The rare
 * case is recorded instead: a receipt is revoked when its message leaves the delivery in any other way. From
 * queue_group_state.receipts_from on, a receipt that is neither in flight nor revoked was acknowledged. All this begins
 * with command version 2. */
#ifndef BELFRY_ACTORS_QUEUE_RECEIPTS_H
#define BELFRY_ACTORS_QUEUE_RECEIPTS_H

#include "actors/queue/queue.h"

/* The id of a new delivery: the log index, then a digit that tells the partition's topics apart. Deliveries of one
 * command share it, as they have different messages. */
uint64_t receipt_next_delivery(struct queue *queue, struct queue_group *group);
/* The message leaves the delivery without an acknowledgement; the date of a first attempt is kept. Beyond LIMIT_REVOKED
 * in a group the oldest receipt is forgotten, and with it all up to its delivery. */
enum err receipt_revoke(struct queue *queue, struct queue_group *group, const struct delivery *delivery,
                        struct taken taken) MUST_USE;
/* Whether the receipt once held its message, and the job has not forked since. */
enum err receipt_may_act_late(struct queue *queue, const struct queue_group *group, const struct settle_one *receipt,
                              bool *out) MUST_USE;
/* For a receipt that is not in flight. */
enum err receipt_was_acked(struct queue *queue, struct queue_group *group, const struct settle_one *receipt,
                           bool *out) MUST_USE;
/* After a restore or a repair, when revocations may be lost: no receipt so far counts as acknowledged. */
enum err receipts_forget(struct rows *rows, uint64_t tid, struct queue_group *group) MUST_USE;

#endif
