/* Watches (watch.h) on partitions that this node does not hold. It subscribes at their leaders to the slots of the ids
 * that it watches, and a leader sends the hash of each such id that a commit touches, once for each node.
 *
 * Nothing is missed: a leader answers a subscription by waking the slots that are new in it; its messages are numbered,
 * and a gap wakes all watches; and so does a new term.
 *
 * The same messages carry the feeds of the message logs (feed_sender.h, feed_receiver.h). A touch of a channel never
 * arrives before its change, or before the news that the feed has skipped it. */
#ifndef BELFRY_REMOTE_WATCH_H
#define BELFRY_REMOTE_WATCH_H

#include "node/core/module.h"

/* On the state writer's thread, as watch_notice and watch_shown. */
void remote_watch_notice(struct node *node, unsigned partition, struct bytes ids);
void remote_watch_shown(struct node *node);

extern struct module remote_watch_module, touch_feed_module;

/* The bodies of PEER_SUBSCRIBE and PEER_TOUCHED. subscription.h describes the sets. */
struct subscribe_body {
    struct fieldset set;
    struct bytes partitions, slots;
    int64_t version;       /* since protocol 8: rises when the slots change; 0: the node wants no feeds */
    struct bytes followed; /* since protocol 8: see followed.h; empty: unchanged */
};
struct touched_body {
    struct fieldset set;
    int64_t number;          /* one more than in the message before */
    struct bytes hashes;     /* 4 bytes each, little endian */
    struct bytes slots;      /* whose watches are all to wake; may be empty */
    struct bytes partitions; /* since protocol 5: a byte for each hash, its partition modulo 64 */
    struct bytes segments;   /* since protocol 8: struct feed_segment */
    int64_t version;         /* with `segments`: of the subscription that has chosen their changes */
};
extern const struct field subscribe_body_fields[], touched_body_fields[];

#endif
