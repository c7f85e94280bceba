/* Counts votes: which nodes have theirs, and which failures the cluster survives. members.h declares the functions. */
#include "cluster/placement.h"
#include "node/membership/health.h"
#include "node/membership/layout_state.h"
#include "node/membership/members.h"
#include "node/membership/moves.h"
#include "node/membership/replacement.h"
#include "node/membership/shortage_reports.h"
#include "node/membership/statuses.h"
#include "node/partition/partition.h"
#include "node/peers/peers.h"

enum { FIRST_STATUS_MS = 1000 }; /* a node's status has arrived so long after its link came up */

bool members_votes_in(struct node *node, unsigned partition, uint64_t replica)
{
    struct holders holders;
    members_of_partition(node, partition, &holders);
    for (unsigned i = 0; i < holders.len; i++) {
        if (holders.replicas[i] == replica) {
            return holders.roles[i] == RAFT_GROUP_VOTER;
        }
    }
    return false;
}

bool members_votes_in_data(struct node *node, uint64_t replica)
{
    for (unsigned p = 1; p < node->partitions_len; p++) {
        if (members_votes_in(node, p, replica)) {
            return true;
        }
    }
    return false;
}

bool members_votes_everywhere(struct node *node, uint64_t replica)
{
    bool is_sharded = layout_is_sharded(node), votes = members_votes_in(node, 0, replica);
    for (unsigned p = 1; p < node->partitions_len && (votes || is_sharded); p++) {
        if (members_votes_in(node, p, replica)) {
            votes = true;
        } else if (!is_sharded || layout_wants(node, p, replica)) {
            return false;
        }
    }
    return votes;
}

/* ---- failures ---- */

bool members_can_replicate(struct node *node, uint64_t replica)
{
    const struct health_report health = statuses_health(node, replica);
    return health_can_replicate(&health) && !shortage_reports_is_blocked(node, replica);
}

/* A link alone proves little: a node with corrupt data has links, but sends no status. */
bool members_is_live(struct node_worker *worker, uint64_t replica)
{
    struct node *node = worker->node;
    if (!members_can_replicate(node, replica)) {
        return false;
    }
    bool is_new = peers_reach_straight(worker, replica) && !peers_reach_since(worker, replica, FIRST_STATUS_MS);
    return replica == node->replica || is_new || (peers_reach(worker, replica) && statuses_hears(node, replica));
}

bool members_need_own_vote(struct node_worker *worker, unsigned partition)
{
    struct holders holders;
    unsigned voters = 0, others = 0;
    members_of_partition(worker->node, partition, &holders);
    for (unsigned i = 0; i < holders.len; i++) {
        if (holders.roles[i] == RAFT_GROUP_VOTER) {
            voters++;
            others += holders.replicas[i] != worker->node->replica && members_is_live(worker, holders.replicas[i]);
        }
    }
    return others <= voters / 2 && members_votes_in(worker->node, partition, worker->node->replica);
}

static bool is_live(struct node *node, struct node_worker *worker, uint64_t replica)
{
    if (worker != NULL) {
        return members_is_live(worker, replica);
    }
    return (replica == node->replica || statuses_hears(node, replica)) && members_can_replicate(node, replica);
}

bool members_may_hold(struct node *node, unsigned partition, uint64_t replica)
{
    struct holders holders;
    struct layout_node described;
    members_of_partition(node, partition, &holders);
    for (unsigned i = 0; i < holders.len; i++) {
        if (holders.replicas[i] == replica) {
            return true;
        }
    }
    if (holders.len > 0) { /* without a leader, the list may be that of a replica which has moved away */
        return atomic_load(&node->partitions[partition].leader_replica) == 0 && layout_wants(node, partition, replica);
    }
    /* The layout is no proof: it gives the partitions of absent nodes to others, which cannot get them yet. */
    (void)layout_describe(node, replica, &described);
    return layout_wants(node, partition, replica) || (!described.is_gateway && !members_votes_in_data(node, replica));
}

bool members_partition_needs(struct node *node, struct node_worker *worker, unsigned partition, uint64_t replica)
{
    struct holders holders;
    unsigned voters = 0, others = 0;
    if (!members_may_hold(node, partition, replica)) {
        return false;
    }
    members_of_partition(node, partition, &holders);
    for (unsigned i = 0; i < holders.len; i++) {
        bool votes = holders.roles[i] == RAFT_GROUP_VOTER;
        voters += votes;
        others += votes && holders.replicas[i] != replica && is_live(node, worker, holders.replicas[i]);
    }
    uint64_t leader = atomic_load(&node->partitions[partition].leader_replica);
    return leader == 0 || leader == replica || others <= voters / 2;
}

bool members_cluster_needs(struct node *node, struct node_worker *worker, uint64_t replica)
{
    for (unsigned p = 0; p < node->partitions_len; p++) {
        if (members_partition_needs(node, worker, p, replica)) {
            return true;
        }
    }
    return false;
}

struct live_nodes {
    struct layout_node list[RAFT_GROUP_MEMBERS_MAX];
    unsigned len;
};

static void list_live(struct node *node, struct live_nodes *out)
{
    struct raft_group_members members;
    members_seen(node->members, &members);
    out->len = 0;
    for (unsigned i = 0; i < members.len; i++) {
        uint64_t replica = members.list[i].replica;
        if (replica == node->replica ||
            (statuses_hears(node, replica) && !shortage_reports_is_blocked(node, replica))) {
            (void)layout_describe(node, replica, &out->list[out->len++]);
        }
    }
}

static void list_reliable(struct node *node, struct live_nodes *out)
{
    unsigned len = 0;
    list_live(node, out);
    for (unsigned i = 0; i < out->len; i++) {
        const struct health_report health = statuses_health(node, out->list[i].replica);
        if (health.state != HEALTH_UNHEALTHY && members_can_replicate(node, out->list[i].replica)) {
            out->list[len++] = out->list[i];
        }
    }
    out->len = len;
}

struct tally {
    unsigned live, quorum;
};

/* Voters in the zone `without` count as lost, unless it is NULL. */
static struct tally count_votes(struct node *node, unsigned partition, const struct live_nodes *live,
                                const char *without)
{
    struct holders holders;
    unsigned voters = 0, up = 0;
    members_of_partition(node, partition, &holders);
    for (unsigned i = 0; i < holders.len; i++) {
        if (holders.roles[i] != RAFT_GROUP_VOTER) {
            continue;
        }
        voters++;
        for (unsigned n = 0; n < live->len; n++) {
            up += live->list[n].replica == holders.replicas[i] &&
                  (without == NULL || strcmp(live->list[n].zone, without) != 0);
        }
    }
    return (struct tally){.live = up, .quorum = voters / 2 + 1};
}

static unsigned count_spare_votes(struct node *node, const struct live_nodes *live)
{
    unsigned least = live->len;
    for (unsigned p = 0; p < node->partitions_len; p++) {
        struct tally tally = count_votes(node, p, live, NULL);
        unsigned spare = tally.live > tally.quorum ? tally.live - tally.quorum : 0;
        least = spare < least ? spare : least;
    }
    return least;
}

unsigned members_failures_tolerated(struct node *node)
{
    struct live_nodes live;
    list_reliable(node, &live);
    return count_spare_votes(node, &live);
}

bool members_have_spare_vote(struct node *node)
{
    struct live_nodes live;
    list_live(node, &live);
    return count_spare_votes(node, &live) > 0;
}

bool members_survive_zone_loss(struct node *node)
{
    struct live_nodes live;
    list_reliable(node, &live);
    for (unsigned n = 0; n < live.len; n++) {
        for (unsigned p = 0; p < node->partitions_len; p++) {
            struct tally tally = count_votes(node, p, &live, live.list[n].zone);
            if (tally.live < tally.quorum) {
                return false;
            }
        }
    }
    return live.len > 0;
}

bool members_have_zones(struct node *node)
{
    struct raft_group_members members;
    members_seen(node->members, &members);
    for (unsigned i = 0; i < members.len; i++) {
        struct status status;
        if (statuses_find(node, members.list[i].replica, &status) && status.zone_is_default && !status.is_gateway) {
            return false;
        }
    }
    return node->config.gateway || node->config.zone[0] != 0;
}

/* ---- votes that are due ---- */

/* Whether the partition lacks a voter. One without a leader cannot promote anybody, but may need it all the more. Its
 * voters count even if they are down, or an outage would reach the set to which it was only moving. */
static bool is_short_of_voters(struct node *node, unsigned partition, const struct live_nodes *live, unsigned copies)
{
    struct holders holders;
    unsigned voters = 0;
    if (atomic_load(&node->partitions[partition].leader_replica) != 0) {
        return count_votes(node, partition, live, NULL).live < copies;
    }
    members_of_partition(node, partition, &holders);
    for (unsigned i = 0; i < holders.len; i++) {
        voters += holders.roles[i] == RAFT_GROUP_VOTER && !members_has_retired(node->members, holders.replicas[i]);
    }
    if (holders.len == 0) { /* this node has never heard its leader */
        return replacement_is_pending(node, partition) ||
               (layout_wants(node, partition, node->replica) && !members_votes_in_data(node, node->replica));
    }
    return voters < copies;
}

/* A partition that only moves has all its voters meanwhile. A spare waits for the other holders: one of them may be
 * taking the place of the node that it replaces. */
static bool awaits_vote_in_sets(struct node *node)
{
    struct layout layout;
    struct live_nodes live;
    layout_get(node, &layout);
    int index = layout_find(&layout, node->replica);
    if (index < 0) {
        return true;
    }
    list_live(node, &live);
    bool is_spare = layout.nodes[index].set == 0;
    for (unsigned p = 1; p < node->partitions_len; p++) {
        struct holders holders;
        members_of_partition(node, p, &holders);
        if (holders.len > 0 && replacement_is_pending(node, p)) {
            return true;
        }
        bool is_short = is_short_of_voters(node, p, &live, layout.copies);
        for (unsigned n = 0; n < live.len && is_short; n++) {
            uint64_t replica = live.list[n].replica;
            if ((is_spare || replica == node->replica) && layout_holds(&layout, p, replica) &&
                !members_votes_in(node, p, replica)) {
                return true;
            }
        }
    }
    return false;
}

bool members_awaits_vote(struct node *node)
{
    struct raft_group_members system;
    unsigned other_voters = 0, eligible = 0;
    bool votes = false;
    if (node->config.gateway) {
        return false;
    }
    if (layout_is_sharded(node)) {
        return awaits_vote_in_sets(node);
    }
    members_seen(node->members, &system);
    uint64_t barred = moves_barred(node, &system);
    for (unsigned i = 0; i < system.len; i++) {
        bool is_self = system.list[i].replica == node->replica, is_voter = system.list[i].role == RAFT_GROUP_VOTER;
        eligible += (barred >> i & 1) == 0;
        other_voters += is_voter && !is_self;
        votes = votes || (is_voter && is_self);
    }
    return moves_await_sets(node) ||
           ((votes || other_voters < placement_voters(eligible)) && !members_votes_everywhere(node, node->replica));
}
