/* The members of the cluster. They are the members of the system partition's group. Each leader of another group makes
 * its group follow that one and the layout (group_leader.h). A node that wants to join sends PEER_JOIN to every node
 * that it reaches. If a member at the same address cannot be reached, the new node takes its place (replacement.h). A
 * node that was removed is never taken in again. */
#ifndef BELFRY_MEMBERS_H
#define BELFRY_MEMBERS_H

#include "cluster/link.h"
#include "cluster/raft_group.h"
#include "node/core/node.h"

struct members;
struct members *members_new(unsigned partitions);
void members_free(struct members *members);

/* Call this about every 100 ms on each worker, for the groups whose home it is. */
void members_tend(struct node_worker *worker);
/* For the leader of the system group, which has the members `current`: those that it shall have. */
void members_wanted_in_system(struct node_worker *worker, struct rows *rows, const struct raft_group_members *current,
                              struct raft_group_members *out);
/* For the leaders of other groups: the members of the system group, without those that are retired. Returns false if
 * these are not known well enough. */
bool members_wanted_elsewhere(struct members *members, struct rows *rows, struct raft_group_members *out);
/* As members_seen, without those that `rows`, of the system partition, name as retired. */
void members_unretired(struct members *members, struct rows *rows, struct raft_group_members *out);
/* Handles PEER_JOIN: the sender wants to join. Returns false if the message is malformed. *out_address points into the
 * body. Any thread. */
bool members_take_join(struct node *node, const struct link_hello *from, struct bytes body, struct bytes *out_address);
/* The cluster's members as this node knows them. Any thread. */
void members_list(struct members *members, struct raft_group_members *out);
/* For people: the newest members that this node has heard of, even if the nodes cannot agree on them at the moment. Any
 * thread. */
void members_seen(struct members *members, struct raft_group_members *out);
/* When those first included this node in this run, by clock_boot_ms; 0: not yet. Any thread. */
int64_t members_listed_ms(struct members *members);
/* Appends the addresses of those among them to which this node has no link, and returns their number. heard: only of
 * those that other nodes reach, so that their messages come by way of these; else only of those that are lost. Any
 * thread. */
unsigned members_missing(struct node *node, bool heard, struct buf *out);
/* The members of a partition's Raft group: the nodes that hold it, or are being given it. */
struct holders {
    uint64_t replicas[RAFT_GROUP_MEMBERS_MAX];
    uint8_t roles[RAFT_GROUP_MEMBERS_MAX]; /* enum raft_group_role */
    unsigned len;
};
/* As this node knows them: from its own replica, or else from the leader's announcements. Any thread. */
void members_of_partition(struct node *node, unsigned partition, struct holders *out);
bool members_votes_in(struct node *node, unsigned partition, uint64_t replica);
/* Whether it is a voter of any data partition. */
bool members_votes_in_data(struct node *node, uint64_t replica);
/* Whether the replica is a voter of every partition, as far as this node knows. With sets: of every data partition that
 * the layout gives it, and of one partition at least. Any thread. */
bool members_votes_everywhere(struct node *node, uint64_t replica);
/* Whether this node is a learner although the cluster is short of voters, or is a voter of only some partitions so far.
 * With sets: whether it has no place in the layout yet, or no vote in a partition of its own that is short of live
 * voters. A spare waits for the votes of all such holders. Any node waits until the member that it replaces has left
 * all data partitions. Any thread. */
bool members_awaits_vote(struct node *node);
/* How many more nodes may fail at the same moment while every partition keeps a majority of its voters, by what this
 * node hears of the others. An unhealthy node counts as failed. Any thread. */
unsigned members_failures_tolerated(struct node *node);
/* Whether every partition has a running voter beyond its majority, healthy or not: so an unhealthy node may restart.
 * Any thread. */
bool members_have_spare_vote(struct node *node);
/* Whether every partition keeps a majority if all nodes of any one zone fail now. Any thread. */
bool members_survive_zone_loss(struct node *node);
/* Whether every member but the gateways has a --zone. Otherwise host names stand in for zones. Any thread. */
bool members_have_zones(struct node *node);
/* Whether that node was removed, as far as this node has heard. A removed node is never taken in again. */
bool members_was_removed(struct node_worker *worker, uint64_t replica);
/* The number of nodes in the cluster, as far as this node knows; 0: not known yet. A node that is not a member may get
 * an old number while it reads the log. Any thread. */
unsigned members_count(struct members *members);
/* Whether this node was removed from the cluster. Any thread. */
bool members_is_retired(struct members *members);
/* Whether its removal is also complete: no group needs its vote, so its data may be deleted. Any thread. */
bool members_is_released(struct members *members);
/* Whether that node is retired, but still a member. Any thread. */
bool members_has_retired(struct members *members, uint64_t replica);
/* Whether that node, which may be this one, is reached and can vote. It may be slow, or short of space. */
bool members_is_live(struct node_worker *worker, uint64_t replica);
/* False if that node reports a failed or hung disk, or no room for the entries or the snapshot that it needs. */
bool members_can_replicate(struct node *node, uint64_t replica);
/* Whether that node is a member of the partition. While that has no leader: whether it may be. */
bool members_may_hold(struct node *node, unsigned partition, uint64_t replica);
/* Whether the partition cannot do without that member. With a worker, its links decide which nodes are live. Other
 * threads pass NULL, and notice a failure up to three seconds later. */
bool members_partition_needs(struct node *node, struct node_worker *worker, unsigned partition, uint64_t replica);
/* The same for any partition. */
bool members_cluster_needs(struct node *node, struct node_worker *worker, uint64_t replica);
/* Whether this node votes in the partition, and the other live voters are not a majority. */
bool members_need_own_vote(struct node_worker *worker, unsigned partition);
/* Whether that replica's node belongs to the cluster, as far as this node knows. True soon after the node has joined.
 * Any thread. */
bool members_is_in(struct members *members, uint64_t replica);
/* That node wants to join. If this node leads the system group, or will lead it soon, it takes the node in. Any
 * thread. */
void members_note_joining(struct node *node, uint64_t replica, const char *address);
/* Lists the nodes that ask to join, are no members yet, and have a release that the cluster admits. Any thread. */
unsigned members_list_joining(struct node *node, uint64_t out[LIMIT_PEERS]);
/* Handles PEER_REMOVED: this node's removal is complete. */
void members_on_removed(struct node_worker *worker, const struct link_hello *from, struct bytes body);
/* Whether this node leads no partition any more. Any thread. */
bool members_lead_nothing(struct node *node);

#endif
