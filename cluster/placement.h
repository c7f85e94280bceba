/* Decides which nodes get a vote in a group, and which node shall lead it. Decisions only, without side effects. */
#ifndef BELFRY_CLUSTER_PLACEMENT_H
#define BELFRY_CLUSTER_PLACEMENT_H

#include "cluster/raft_group.h"

/* How many voters a group of so many members has: 1, 2, 3, 3, 5, and 5 beyond. */
unsigned placement_voters(unsigned members);
/* The membership a cluster is founded with: in the order of replicas, the first ones are voters. The same
 * on every founder. */
void placement_found(struct raft_group_members *members);

/* What shall be done next so that a group's members become the wanted ones, with as many voters as there
 * should be. The system group's roles are decided by their number; the others' follow those in wanted. */
enum placement_step { PLACEMENT_NOTHING, PLACEMENT_CHANGE, PLACEMENT_HAND_OVER };
struct placement {
    const struct raft_group_members *current, *wanted;
    uint64_t self;      /* who leads and asks */
    bool follows_roles; /* not the system group */
    /* A learner that has nearly all of the log and is reached; a voter that is reached. */
    bool (*is_ready)(void *ctx, uint64_t replica);
    /* Only for placement_next: another member that runs and stores entries, even if it is slow or behind. */
    bool (*is_live)(void *ctx, uint64_t replica);
    /* Only for the system group. holds_all: a learner that has all data, also what is not in the log. is_lost: a voter
     * that is removed, or has been silent for so long that a learner shall take its vote. */
    bool (*holds_all)(void *ctx, uint64_t replica);
    bool (*is_lost)(void *ctx, uint64_t replica);
    /* Only for the system group, by index into `current`. barred: a bit for each member that shall have no vote. zones:
     * NULL, or a number below RAFT_GROUP_MEMBERS_MAX for each member's zone; the voters are spread over them. */
    uint64_t barred;
    const uint8_t *zones;
    /* Only for data groups: whether that node may be added now. placement_move also asks holds_all. */
    bool (*may_add)(void *ctx, uint64_t replica);
    void *ctx;
};
/* PLACEMENT_CHANGE: *out is the next membership, one change away. PLACEMENT_HAND_OVER: another must lead
 * first. No change leaves the group without a live majority. */
enum placement_step placement_next(const struct placement *placement, struct raft_group_members *out);
/* The same for a data group of a cluster that has had sets (cluster/layout.h). A voter loses its vote only after
 * another has got one, so the group never has fewer live voters than before, or than `wanted` has voters. */
enum placement_step placement_move(const struct placement *placement, struct raft_group_members *out);

/* Who leads what, for one of the groups this node leads. */
struct placement_leaders {
    const struct raft_group_members *members; /* of that group */
    const uint64_t *leaders;                  /* of each group, the replica that leads it or is told to; or 0 */
    size_t len;
    uint64_t self;
    bool (*can_lead)(void *ctx, uint64_t replica);
    void *ctx;
    /* Only for placement_lead. */
    const uint32_t *loads; /* NULL, or each group's sustained load per minute */
    size_t group;          /* the index of that group */
    bool may_shed_load;    /* it may go for its load alone */
};
/* To whom this node shall hand that group, so that all lead about as much load, and as many groups; 0: it stays. */
uint64_t placement_lead(const struct placement_leaders *leaders);
/* To whom it shall hand this group because it goes: to whom leads fewest; 0: nobody can take it over. */
uint64_t placement_transferee(const struct placement_leaders *leaders);

#endif
