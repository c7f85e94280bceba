/* Decides which of two clusters gives way when they meet. For example, a node was first started alone and then told to
 * join; or the lost nodes of a cluster come back after the cluster was restored from a backup. Behind one load balancer
 * both clusters would take writes. So each node describes its cluster in its hello. Both sides apply the same rule, and
 * one cluster gives way: its nodes are not ready, and take nothing. */
#ifndef BELFRY_PRECEDENCE_H
#define BELFRY_PRECEDENCE_H

#include "cluster/link.h"
#include "node/core/module.h"

/* Pure: whether the cluster of `self` gives way to that of `other`. It is never both, and always one of them, unless it
 * is too early to decide. The first rule that fits decides:
 * - A cluster that gave way already is no rival.
 * - If a cluster was restored from a backup of the other one, the restored one stays, and the original gives way. But
 *   if the original has been led since before the restored one was started, it was never lost, and the restored one,
 *   somebody's trial, gives way.
 * - No cluster gives way to one without a leader. So a lost node that comes back alone stops nobody.
 * - A single node gives way to a cluster of several.
 * - The younger cluster gives way. */
bool precedence_yields(const struct link_hello *self, const struct link_hello *other);

/* Also reads whether this node gave way before its last stop. */
void precedence_open(struct node *node);
/* This cluster was restored from a backup of that one, so long before the node's start. */
void precedence_continue(struct node *node, struct id cluster, int64_t since_ms);
/* The node takes nothing until it has asked the nodes of --join whether they are another cluster. */
void precedence_look_around(struct node *node);
bool precedence_looks_around(const struct node *node);
/* The node still waits for the nodes of --join, and is not fenced. */
bool precedence_is_waiting(const struct node *node);

/* This node has met a node of another cluster. Any thread. */
void precedence_met(struct node *node, const struct link_hello *peer);
/* Another node of this cluster, at that address, gave way. for_good: that stays so after a restart. Any thread. */
void precedence_follow(struct node *node, const char *address, bool for_good);
bool precedence_is_for_good(struct node *node);
/* Another node of this cluster says for how long the cluster was led before this node came. Any thread. */
void precedence_heard(struct node *node, const struct link_hello *peer);
/* Call this regularly on one worker. looked: every address of --join has answered or failed. late: nobody should wait
 * for them any longer. */
void precedence_tend(struct node *node, bool looked, bool late);
/* Finds a node of another cluster that has a leader while this cluster has none, and gives its address. False: this
 * node has not met one lately. Any thread. */
bool precedence_finds_led(struct node *node, char out_address[LINK_ADDRESS_BYTES]) MUST_USE;
/* Fills in the hello's description of this cluster. Any thread. */
void precedence_tell(struct node *node, struct link_hello *out);
/* Why this node takes nothing; NULL: it takes requests. The text stays valid as long as the node. Any thread. */
const char *precedence_why(struct node *node);
/* What the operator of a fenced node should do. Any thread. */
const char *precedence_advice(struct node *node);

extern struct module precedence_module;

#endif
