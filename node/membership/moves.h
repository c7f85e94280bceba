/* Tells the leaders of groups what the layout means for their members: who shall hold a partition, who must not vote,
 * and whose turn it is to be given a partition. cluster/placement.h turns that into single changes. Any thread. */
#ifndef BELFRY_MOVES_H
#define BELFRY_MOVES_H

#include "cluster/raft_group.h"
#include "node/core/node.h"

/* `wanted` has the cluster's members with their roles in the system group. Narrows it to the wanted members of a data
 * partition. Returns false if the group shall stay as it is for now. */
bool moves_wanted(struct node *node, unsigned partition, const struct raft_group_members *current,
                  struct raft_group_members *wanted);
/* Whether the partition may get new learners now. Each set receives one partition at a time, and those that are short
 * of live voters come first. */
bool moves_may_begin(struct node *node, unsigned partition);
/* Whether the layout is about to get its first sets, because the cluster has enough nodes. */
bool moves_await_sets(struct node *node);
/* Returns the state, in one word, that keeps a data node from counting towards a new set; NULL if it counts. */
const char *moves_why_uncounted(struct node *node, uint64_t replica);
/* Returns a bit for the index of each member that shall have no vote: gateways, and nodes that are leaving. */
uint64_t moves_barred(struct node *node, const struct raft_group_members *members);
/* Numbers the members' zones: members of one zone get the same number. */
void moves_number_zones(struct node *node, const struct raft_group_members *members,
                        uint8_t out[RAFT_GROUP_MEMBERS_MAX]);

#endif
