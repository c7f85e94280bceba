/* Watches (watch.h) on partitions that this node does not hold. It subscribes at their leaders to the slots of the ids
 * that it watches, and a leader sends the hash of each such id that a commit touches, once for each node.
 *
 * Nothing is missed: a leader answers a subscription by waking the slots that are new in it; its messages are numbered,
 * and a gap wakes all watches; and so does a new term. */
#ifndef BELFRY_REMOTE_WATCH_H
#define BELFRY_REMOTE_WATCH_H

#include "node/core/module.h"

/* On the state writer's thread, as watch_notice and watch_shown. */
void remote_watch_notice(struct node *node, unsigned partition, struct bytes ids);
void remote_watch_shown(struct node *node);

extern struct module remote_watch_module, touch_feed_module;

/* The bodies of PEER_SUBSCRIBE and PEER_TOUCHED. Sets have a bit for each number, the lowest of the first byte first.
 */
struct subscribe_body {
    struct fieldset set;
    struct bytes partitions, slots;
};
struct touched_body {
    struct fieldset set;
    int64_t number;          /* one more than in the message before */
    struct bytes hashes;     /* 4 bytes each, little endian */
    struct bytes slots;      /* whose watches are all to wake; may be empty */
    struct bytes partitions; /* since protocol 5: a byte for each hash, its partition modulo 64 */
};
extern const struct field subscribe_body_fields[], touched_body_fields[];

#endif
