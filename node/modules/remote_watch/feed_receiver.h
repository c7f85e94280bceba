/* The subscriber's end of feeds (actors/messages/log_feed.h). The first worker receives them, and passes them on to the
 * tails of each worker that has had a listener of a remote partition.
 *
 * A leader chooses changes by the slots of the subscription that it has last received. So subscriptions have versions,
 * a leader names the one that it has used, and this node remembers since which version it has subscribed to each slot.
 */
#ifndef BELFRY_FEED_RECEIVER_H
#define BELFRY_FEED_RECEIVER_H

#include "actors/messages/log_tail.h"
#include "node/exec/reads/watch.h"

/* For a read of a stream that begins now. */
struct feed_reader feed_reader_open(struct node_worker *worker);
/* Rises whenever a feed adds changes to the worker's tails. */
uint64_t feed_arrivals(const struct node_worker *worker);

/* ---- on the first worker ---- */

/* Whether a stream has asked for a feed, and no subscription has said so yet. */
bool feeds_are_newly_wanted(const struct node *node);
/* Returns the version for a subscription to these slots; 0 if no stream has asked for a feed. */
int64_t feeds_subscribe(struct node_worker *worker, const struct watch_slots *slots);
/* For a renewal: fills the empty buffer with the followed channels (followed.h), unless the leaders have them. */
void feeds_renew_followed(struct node_worker *worker, struct buf *out);
/* Passes a leader's segment on. Do this before waking the watches. */
void feeds_take(struct node_worker *worker, struct bytes segment, int64_t version);
/* Segments of the partition may have been lost, so its streams scan until the feed resumes. */
void feeds_break(struct node_worker *worker, unsigned partition);

extern struct module feed_receiver_module;

#endif
