/* PEER_LEADERS: the leader of a data partition tells all nodes its term and the group's members, so that nodes outside
 * the group know where to send commands and reads (holding.h). It does so at once when it is elected, when the members
 * change, when a link comes up and when it steps down, and twice a second otherwise. Nothing is sent
 * while every node is a member. */
#ifndef BELFRY_PARTITION_ANNOUNCEMENTS_H
#define BELFRY_PARTITION_ANNOUNCEMENTS_H

#include "node/core/module.h"
#include "node/partition/partition.h"

/* Announces what has changed. On the home worker, at the end of a turn. */
void announcements_turn_end(struct partition *partition);
/* A node that has refused a command names the leader that it knows. Any worker. */
void announcements_hint(struct partition *partition, struct node_worker *worker, uint64_t leader, uint64_t term);

extern struct module announcements_module;

#endif
