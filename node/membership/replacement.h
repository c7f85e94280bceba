/* Finds the nodes that share an address, and tells an empty one why it may not replace the member there yet.
 *
 * An empty node at a member's address usually has a new disk. But the old data may only be unmounted, or not restored
 * yet, and retiring the member cannot be undone. Invariant: a member is replaced, and erasing its data is advised, only
 * while each of its partitions has a leader and a live majority without it (members_cluster_needs). */
#ifndef BELFRY_MEMBERSHIP_REPLACEMENT_H
#define BELFRY_MEMBERSHIP_REPLACEMENT_H

#include "node/core/module.h"

/* Returns a running node, perhaps this one, that has the address of that other node; 0: there is none. Any thread. */
uint64_t replacement_find_occupant(struct node *node, uint64_t replica);
/* Whether the partition may still have a retired member at this node's address. Any thread. */
bool replacement_is_pending(struct node *node, unsigned partition);

/* `newcomer` asks to join. If the cluster needs a member at its address, this tells it for what. */
void replacement_report_wait(struct node_worker *worker, uint64_t newcomer);
/* If this node has lately got such a report, appends it with what to do, as sentences. Any thread. */
bool replacement_explain_wait(struct node *node, struct buf *out);

extern struct module replacement_module;

#endif
