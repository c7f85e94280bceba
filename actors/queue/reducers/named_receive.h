/* Named receives: a lost response costs no attempt. Since NAMED_RECEIVE_SINCE.
 *
 * A receive may be committed although its client gets no response. Its messages would then stay in flight until their
 * leases end, and die if that was their last attempt. So a client names its receive, and the delivery keeps that name.
 * Otherwise a first try is an ordinary receive. A retry visits every shard, fences the name there, and returns the
 * delivery that it finds. It takes nothing new, so retries need no order among themselves.
 *
 * Invariant: once a retry has visited a shard, its name gets no new delivery there. So a first try that still waits, or
 * is still on its way, cannot take messages that its client would never see. */
#ifndef BELFRY_ACTORS_QUEUE_NAMED_RECEIVE_H
#define BELFRY_ACTORS_QUEUE_NAMED_RECEIVE_H

#include "actors/queue/queue.h"

/* The name of a client's receive_id, which differs between accounts. It is never 0. */
uint64_t named_receive_name(struct id account, struct bytes receive_id);
/* Sets *out to the delivery of ask->consumer, whose leases it renews, or sets out->is_fenced. If it does neither, a
 * first try may take messages. */
enum err named_receive_find(struct queue *queue, struct queue_group *group, const struct receive_ask *ask,
                            struct received *out) MUST_USE;

#endif
