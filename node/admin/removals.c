/* Judges whether every group keeps a quorum without the nodes that are removed. This only refuses requests and explains
 * waits: nodes may fail later, so each leader checks again before it takes a vote away (cluster/placement.h). */
#include "node/admin/removals.h"

#include "actors/system/depart.h"
#include "node/admin/census.h"
#include "node/core/identity.h"
#include "node/core/module.h"
#include "node/exec/call_state.h"
#include "node/membership/layout_state.h"
#include "node/membership/members.h"
#include "node/membership/statuses.h"
#include "node/peers/peers.h"

enum { VOTERS_MIN = 2, NAMES_MAX = 2, CONNECT_MS = 1000 };

/* Each set has a bit for the index of a member. */
struct roster {
    struct node *node;
    struct raft_group_members members;
    uint64_t eligible; /* they may vote: all but the gateways */
    uint64_t departing, live;
};

static unsigned count(uint64_t set)
{
    return (unsigned)__builtin_popcountll(set);
}

static uint64_t bit_of(const struct roster *roster, uint64_t replica)
{
    const struct raft_group_member *member = raft_group_members_find(&roster->members, replica);
    return member == NULL ? 0 : UINT64_C(1) << (member - roster->members.list);
}

static void roster_init(struct roster *roster, struct node *node)
{
    *roster = (struct roster){.node = node};
    members_seen(node->members, &roster->members);
    for (unsigned i = 0; i < roster->members.len; i++) {
        uint64_t replica = roster->members.list[i].replica;
        struct layout_node described;
        (void)layout_describe(node, replica, &described);
        roster->eligible |= (uint64_t)!described.is_gateway << i;
        roster->departing |= (uint64_t)(described.is_leaving || members_has_retired(node->members, replica)) << i;
        roster->live |= (uint64_t)(statuses_hears(node, replica) && members_can_replicate(node, replica)) << i;
    }
}

static uint64_t voters_of(const struct roster *roster, unsigned partition)
{
    struct holders holders;
    uint64_t voters = 0;
    members_of_partition(roster->node, partition, &holders);
    for (unsigned i = 0; i < holders.len; i++) {
        if (holders.roles[i] == RAFT_GROUP_VOTER) {
            voters |= bit_of(roster, holders.replicas[i]);
        }
    }
    return voters;
}

/* Whether most voters are `up`, once other nodes that are up have taken the votes of those that depart. */
static bool keeps_majority(const struct roster *roster, uint64_t voters, uint64_t departing, uint64_t up)
{
    uint64_t staying = voters & ~departing, candidates = roster->eligible & up & ~departing & ~voters;
    unsigned promoted = MIN(count(candidates), count(voters & departing));
    return count(staying & up) + promoted > (count(staying) + promoted) / 2;
}

/* For a partition without a leader: whether one of the nodes `going` has a copy, and most copies are down. */
static bool has_last_copy(const struct roster *roster, unsigned partition, uint64_t going)
{
    struct layout layout;
    uint64_t copies = 0;
    layout_get(roster->node, &layout);
    for (unsigned i = 0; i < roster->members.len; i++) {
        copies |= (uint64_t)census_reports_copy(roster->node, partition, roster->members.list[i].replica) << i;
    }
    copies &= roster->live;
    return (copies & going) != 0 && count(copies) <= layout.copies / 2;
}

static void write_names(const struct roster *roster, uint64_t set, struct buf *out)
{
    for (unsigned named = 0; set != 0 && named < NAMES_MAX; named++, set &= set - 1) {
        const struct raft_group_member *member = &roster->members.list[__builtin_ctzll(set)];
        char address[LINK_ADDRESS_BYTES];
        bool is_known = peers_address(roster->node->peers, member->replica, address);
        buf_printf(out, "%s%s", named > 0 ? ", " : "", is_known ? address : member->address);
    }
    if (set != 0) {
        buf_printf(out, " and %u more", count(set));
    }
}

/* Whether a group needs the nodes `going`. Writes the reason. */
static bool explain_majority(const struct roster *roster, uint64_t going, struct buf *out)
{
    uint64_t departing = roster->departing | going, up = roster->live;
    for (unsigned p = 0; p < roster->node->partitions_len && (going & up) != 0; p++) {
        uint64_t voters = voters_of(roster, p);
        bool matters = (voters & going) != 0 || keeps_majority(roster, voters, departing & ~going, up);
        if ((matters && !keeps_majority(roster, voters, departing, up)) || has_last_copy(roster, p, going)) {
            buf_printf(out, "partition %u would have no live majority. First start, repair or remove ", p);
            write_names(roster, roster->eligible & ~up & ~departing, out);
            buf_add_lit(out, ", or add a node.");
            return true;
        }
    }
    return false;
}

static bool has_vote(const struct roster *roster, uint64_t set)
{
    for (unsigned p = 0; p < roster->node->partitions_len; p++) {
        if ((voters_of(roster, p) & set) != 0) {
            return true;
        }
    }
    return false;
}

/* Whether the cluster needs the nodes `going`. Writes the reason. No majority needs a node that is down. */
static bool explain_need(const struct roster *roster, uint64_t going, struct buf *out)
{
    uint64_t departing = roster->departing | going;
    if ((going & roster->eligible) == 0 && !has_vote(roster, going)) {
        return false;
    }
    if (count(roster->eligible & ~departing) < VOTERS_MIN && has_vote(roster, departing)) {
        buf_add_lit(out, "a cluster cannot shrink below two voters. First add a node.");
        return true;
    }
    return explain_majority(roster, going, out);
}

/* ---- requests ---- */

/* A node that has just joined or started can read the rows before it has listed the members, and list them before it
 * has links to them. Either would allow any removal, since no majority needs a node that is unknown or down. */
static bool is_too_early(struct node_worker *worker, uint64_t going)
{
    struct node *node = worker->node;
    int64_t listed_ms = members_listed_ms(node->members);
    if (listed_ms == 0) {
        return !members_is_retired(node->members);
    }
    return clock_boot_ms(node->clock) - listed_ms < CONNECT_MS && !members_is_live(worker, going);
}

static void check_quorum(struct call *call, void *request)
{
    struct quorum_check *check = request;
    struct roster roster;
    check->is_too_early = is_too_early(call->worker, replica_of(check->node));
    if (check->is_too_early) {
        return;
    }
    roster_init(&roster, call->worker->node);
    uint64_t going = bit_of(&roster, replica_of(check->node));
    roster.live = 0; /* the worker's links and the rows are more recent */
    for (unsigned i = 0; i < roster.members.len; i++) {
        uint64_t replica = roster.members.list[i].replica;
        struct bytes key = bytes_of(&replica, sizeof replica);
        roster.live |= (uint64_t)members_is_live(call->worker, replica) << i;
        roster.departing |= (uint64_t)system_is_departing(check->rows, key) << i;
        if (((roster.eligible & ~roster.departing & ~going) >> i & 1) != 0) {
            buf_add_bytes(&check->staying, key);
        }
    }
    (void)explain_need(&roster, going & ~roster.departing, &check->refusal);
}

static const struct module_service services[] = {{SERVICE_QUORUM_CHECK, check_quorum, true}, {0}};

struct module removals_module = {.services = services};

/* ---- advice ---- */

bool removals_advise_blocked(struct node *node, struct buf *out)
{
    struct roster roster;
    struct buf reason = {0};
    roster_init(&roster, node);
    bool is_blocked = roster.departing != 0 && !members_is_released(node->members) &&
                      explain_need(&roster, roster.departing, &reason);
    if (is_blocked) {
        buf_add_lit(out, "Keep ");
        write_names(&roster, roster.departing, out);
        buf_add_lit(out, " running: the removal waits, because ");
        buf_add_bytes(out, buf_bytes(&reason));
    }
    buf_free(&reason);
    return is_blocked;
}

bool removals_advise_pending(struct node *node, struct buf *out)
{
    struct roster roster;
    roster_init(&roster, node);
    uint64_t running = roster.departing & roster.live & roster.eligible;
    if (running != 0) {
        buf_add_lit(out, "Keep ");
        write_names(&roster, running, out);
        buf_add_lit(out,
                    " running until the removal ends: other nodes must take over first, and those that drain cannot.");
    }
    return running != 0;
}
