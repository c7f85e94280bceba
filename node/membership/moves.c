/* Applies the layout to the members of groups. */
#include "node/membership/moves.h"

#include "cluster/placement.h"
#include "node/membership/layout_state.h"
#include "node/membership/layout_survey.h"
#include "node/membership/members.h"
#include "node/membership/room_watch.h"
#include "node/membership/statuses.h"
#include "node/partition/partition.h"

uint64_t moves_barred(struct node *node, const struct raft_group_members *members)
{
    uint64_t barred = 0;
    for (unsigned i = 0; i < members->len; i++) {
        struct layout_node described;
        (void)layout_describe(node, members->list[i].replica, &described);
        barred |= (uint64_t)(described.is_gateway || described.is_leaving) << i;
    }
    return barred;
}

void moves_number_zones(struct node *node, const struct raft_group_members *members,
                        uint8_t out[RAFT_GROUP_MEMBERS_MAX])
{
    struct layout_node described[RAFT_GROUP_MEMBERS_MAX];
    for (unsigned i = 0; i < members->len; i++) {
        (void)layout_describe(node, members->list[i].replica, &described[i]);
        out[i] = 0;
        while (strcmp(described[out[i]].zone, described[i].zone) != 0) {
            out[i]++;
        }
    }
}

/* Must not count a node that count_sets in cluster/layout.c does not, or the groups wait for sets that never come. */
const char *moves_why_uncounted(struct node *node, uint64_t replica)
{
    if (!statuses_hears(node, replica)) {
        return "unreachable";
    }
    if (statuses_is_draining(node->statuses, replica)) {
        return "draining";
    }
    return statuses_is_excluded(node, replica) && !layout_survey_is_only_full(node, replica) ? "unhealthy" : NULL;
}

static bool could_hold(struct node *node, uint64_t replica)
{
    struct layout_node described;
    return layout_describe(node, replica, &described) && !described.is_gateway && !described.is_leaving &&
           moves_why_uncounted(node, replica) == NULL && !members_has_retired(node->members, replica);
}

/* Nodes are admitted one by one. Those that wait count too, or the fourth and the fifth would be sent everything. */
bool moves_await_sets(struct node *node)
{
    struct raft_group_members members;
    struct layout layout;
    uint64_t joining[LIMIT_PEERS];
    unsigned joining_len = members_list_joining(node, joining), up = 0;
    if (members_count(node->members) + joining_len < LAYOUT_NODES_MIN || layout_is_sharded(node)) {
        return false;
    }
    members_seen(node->members, &members);
    for (unsigned i = 0; i < members.len; i++) {
        up += could_hold(node, members.list[i].replica);
        if (members_has_retired(node->members, members.list[i].replica)) {
            joining_len = 0; /* its replacement is admitted only after the groups have removed it */
        }
    }
    for (unsigned i = 0; i < joining_len; i++) {
        up += raft_group_members_find(&members, joining[i]) == NULL && could_hold(node, joining[i]);
    }
    layout_get(node, &layout);
    return layout.copies != LAYOUT_COPIES_ALL && up >= LAYOUT_NODES_MIN;
}

/* ---- wanted members ---- */

/* A node is given nothing before it has said whether it is a gateway. */
static bool is_wanted(struct node *node, unsigned partition, const struct raft_group_members *current, uint64_t replica)
{
    struct layout_node described;
    return layout_wants(node, partition, replica) &&
           (raft_group_members_find(current, replica) != NULL || layout_describe(node, replica, &described));
}

/* The system group may still count on the votes of nodes that are leaving. */
static void add_missing_voters(struct raft_group_members *wanted)
{
    unsigned voters = 0;
    for (unsigned i = 0; i < wanted->len; i++) {
        voters += wanted->list[i].role == RAFT_GROUP_VOTER;
    }
    for (unsigned i = 0; i < wanted->len && voters < placement_voters(wanted->len); i++) {
        voters += wanted->list[i].role != RAFT_GROUP_VOTER;
        wanted->list[i].role = RAFT_GROUP_VOTER;
    }
}

bool moves_wanted(struct node *node, unsigned partition, const struct raft_group_members *current,
                  struct raft_group_members *wanted)
{
    bool is_sharded = layout_is_sharded(node);
    /* A node that is behind in the system partition may have an old layout. */
    bool may_be_stale = (wanted->len >= LAYOUT_NODES_MIN || layout_has_sharded(node)) && !partition_is_in_contact(node);
    if (may_be_stale || moves_await_sets(node)) {
        return false;
    }
    unsigned len = 0;
    for (unsigned i = 0; i < wanted->len; i++) {
        if (is_wanted(node, partition, current, wanted->list[i].replica)) {
            wanted->list[len] = wanted->list[i];
            wanted->list[len++].role = is_sharded ? RAFT_GROUP_VOTER : wanted->list[i].role;
        }
    }
    wanted->len = len;
    if (layout_has_sharded(node)) {
        add_missing_voters(wanted);
    }
    return len > 0;
}

/* ---- turns ---- */

struct progress {
    bool is_moving;  /* a live holder is a learner */
    bool is_waiting; /* a live holder is not a member */
    bool is_short;   /* of live voters */
};

/* `live` has a bit for each node of the layout that this node hears. */
static struct progress progress_of(struct node *node, const struct layout *layout, uint64_t live, unsigned partition)
{
    struct holders holders;
    uint64_t members = 0, voters = 0, wanted = layout->holders[partition] & live;
    if (atomic_load(&node->partitions[partition].leader_replica) == 0) {
        return (struct progress){0};
    }
    wanted &= ~room_watch_blocked(node, layout, partition); /* a copy without room holds up no other */
    members_of_partition(node, partition, &holders);
    for (unsigned i = 0; i < holders.len; i++) {
        int index = layout_find(layout, holders.replicas[i]);
        uint64_t bit = index < 0 ? 0 : UINT64_C(1) << index;
        members |= bit;
        voters |= holders.roles[i] == RAFT_GROUP_VOTER ? bit : 0;
    }
    return (struct progress){.is_moving = (wanted & members & ~voters) != 0,
                             .is_waiting = (wanted & ~members) != 0,
                             .is_short = (unsigned)__builtin_popcountll(voters & live) < layout->copies};
}

/* Each leader decides by what the others have announced, so two moves may overlap for a moment. That costs bandwidth,
 * not safety. */
bool moves_may_begin(struct node *node, unsigned partition)
{
    struct layout layout;
    uint64_t live = 0;
    layout_get(node, &layout);
    if (layout.sets == 0) {
        return true;
    }
    for (unsigned i = 0; i < layout.nodes_len; i++) {
        live |= (uint64_t)statuses_hears(node, layout.nodes[i].replica) << i;
    }
    struct progress own = progress_of(node, &layout, live, partition);
    for (unsigned p = 1; p <= layout.partitions && !own.is_moving; p++) {
        if (p == partition || layout.set_of[p] != layout.set_of[partition]) {
            continue;
        }
        struct progress other = progress_of(node, &layout, live, p);
        bool goes_first = other.is_short == own.is_short ? other.is_moving || (other.is_waiting && p < partition)
                                                         : other.is_short && (other.is_moving || other.is_waiting);
        if (goes_first) {
            return false;
        }
    }
    return true;
}
