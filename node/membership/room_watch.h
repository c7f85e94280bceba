/* Which of the copies that the layout wants have no room (cluster/layout_room.h). Every node computes that from the
 * same reports, so the leaders of different partitions do not spend a node's room twice. Any thread. */
#ifndef BELFRY_ROOM_WATCH_H
#define BELFRY_ROOM_WATCH_H

#include "cluster/layout.h"
#include "node/core/node.h"

/* Returns a bit for each node of the layout that must not begin a copy of the partition. For the moment until a new
 * layout is checked, these are all. */
uint64_t room_watch_blocked(const struct node *node, const struct layout *layout, unsigned partition);
/* Whether that node may begin one. */
bool room_watch_admits(const struct node *node, unsigned partition, uint64_t replica);
/* Whether this node gets no data for lack of room, in a cluster that has never been sharded. */
bool room_watch_keeps_empty(const struct node *node);
/* How many copies of the partition wait for room. */
unsigned room_watch_lacking(const struct node *node, unsigned partition);

#endif
