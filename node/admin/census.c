/* Counts each partition's copies, and derives the moves from the layout and the groups' members. */
#include "node/admin/census.h"

#include <stdlib.h>

#include "actors/system/layout.h"
#include "node/admin/transfers.h"
#include "node/core/upgrade.h"
#include "node/membership/layout_survey.h"
#include "node/membership/load_history.h"
#include "node/membership/moves.h"
#include "node/membership/room_watch.h"
#include "node/membership/statuses.h"

const char *const move_states[MOVE_STATES + 1] = {"waiting", "copying", "catching_up", "releasing", NULL};

static int role_in(const struct holders *holders, uint64_t replica)
{
    for (unsigned i = 0; i < holders->len; i++) {
        if (holders->replicas[i] == replica) {
            return holders->roles[i];
        }
    }
    return -1;
}

static unsigned percent_of(uint64_t part, uint64_t whole)
{
    return part >= whole ? 100 : (unsigned)(100 * (double)part / (double)whole);
}

/* How far a learner is. */
static struct census_move follow_learner(struct node *node, unsigned partition, uint64_t replica)
{
    struct census_move move = {.partition = partition, .to = replica, .state = MOVE_WAITING};
    struct install_progress sent;
    struct replica_status status;
    if (transfers_find(node, partition, replica, &sent)) {
        move.state = MOVE_COPYING;
        move.percent = percent_of(sent.rows, sent.rows_total);
        move.bytes = sent.bytes;
    } else if (statuses_find_replica(node, replica, partition, &status) && status.applied > 0) {
        move.state = MOVE_CATCHING_UP;
        move.percent = percent_of(status.applied, atomic_load(&node->partitions[partition].known));
    }
    return move;
}

static void add_move(struct census *census, struct census_move move)
{
    census->moves[census->moves_len++] = move;
}

bool census_reports_copy(struct node *node, unsigned partition, uint64_t replica)
{
    struct replica_status status;
    return partition > 0 && atomic_load(&node->partitions[partition].leader_replica) == 0 &&
           statuses_find_replica(node, replica, partition, &status) && status.applied > 0;
}

/* In a set every holder is to vote. Otherwise some holders stay learners, and an unreachable node is no move. */
static void count_node(struct node *node, struct census *census, unsigned number, struct census_node *member)
{
    struct census_partition *partition = &census->partitions[number];
    uint64_t replica = member->described.replica;
    int role = role_in(&partition->holders, replica);
    bool is_in_set = number > 0 && census->layout.sets > 0, has_rows = role == RAFT_GROUP_VOTER;
    struct census_move move = {.partition = number, .to = replica, .state = MOVE_WAITING};
    if (role == RAFT_GROUP_LEARNER) {
        move = follow_learner(node, number, replica);
        has_rows = !is_in_set && move.state == MOVE_CATCHING_UP;
    }
    bool has_copy = has_rows || census_reports_copy(node, number, replica);
    partition->copies += has_copy && member->is_reached;
    member->holds += has_copy && number > 0;
    if (!has_rows && number > 0 && partition->holders.len > 0 && (is_in_set || member->is_reached) &&
        layout_wants(node, number, replica)) {
        add_move(census, move);
    }
}

/* Pairs each node that is to give up the partition with one that is to get it. The partition's moves begin at `next`.
 */
static void add_departures(struct node *node, struct census *census, unsigned number, size_t next)
{
    for (unsigned i = 0; i < census->members.len; i++) {
        uint64_t replica = census->members.list[i].replica;
        if (role_in(&census->partitions[number].holders, replica) < 0 || layout_wants(node, number, replica)) {
            continue;
        }
        if (next == census->moves_len) {
            add_move(census, (struct census_move){.partition = number, .state = MOVE_RELEASING});
        }
        census->moves[next++].from = replica;
    }
}

static bool lacks_voters(const struct census *census, unsigned number)
{
    const struct holders *holders = &census->partitions[number].holders;
    unsigned voters = 0, reached = 0;
    for (unsigned i = 0; i < holders->len; i++) {
        voters += holders->roles[i] == RAFT_GROUP_VOTER;
    }
    for (unsigned i = 0; i < census->members.len; i++) {
        reached += census->nodes[i].is_reached && role_in(holders, census->members.list[i].replica) == RAFT_GROUP_VOTER;
    }
    return reached == 0 || reached < (number > 0 && census->layout.sets > 0 ? census->layout.copies : voters);
}

static void count_partition(struct node *node, struct census *census, unsigned number)
{
    struct census_partition *partition = &census->partitions[number];
    size_t first_move = census->moves_len;
    members_of_partition(node, number, &partition->holders);
    for (unsigned i = 0; i < census->members.len; i++) {
        count_node(node, census, number, &census->nodes[i]);
    }
    add_departures(node, census, number, first_move);
    partition->has_leader = atomic_load(&node->partitions[number].leader_replica) != 0;
    partition->is_under_replicated = lacks_voters(census, number);
    partition->lacks_room = room_watch_lacking(node, number) > 0;
    partition->bytes = layout_bytes(layout_survey_size(node, number));
    partition->load = load_history_recent(node, number);
    census->lacking_room += partition->lacks_room;
    census->leaderless += !partition->has_leader;
    census->under_replicated += partition->is_under_replicated;
    census->is_settled = census->is_settled && partition->holders.len > 0 && census->moves_len == first_move;
}

struct census *census_take(struct node *node)
{
    struct census *census = mem_zalloc(sizeof *census);
    layout_get(node, &census->layout);
    members_seen(node->members, &census->members);
    census->partitions = mem_zalloc(node->partitions_len * sizeof *census->partitions);
    /* A node may count as coming and as going, if the layout changes meanwhile. */
    census->moves = mem_zalloc((2 * (size_t)node->partitions_len * census->members.len + 1) * sizeof *census->moves);
    bool awaits_layout =
        census->layout.epoch == 0 && census->members.len >= LAYOUT_NODES_MIN && !upgrade_is_below_window(node);
    census->is_settled = !awaits_layout && !moves_await_sets(node);
    for (unsigned i = 0; i < census->members.len; i++) {
        uint64_t replica = census->members.list[i].replica;
        (void)layout_describe(node, replica, &census->nodes[i].described);
        census->nodes[i].is_reached = replica == node->replica || statuses_hears(node, replica);
        if (census->layout.sets > 0 && layout_find(&census->layout, replica) < 0) {
            census->is_settled = false;
        }
    }
    for (unsigned p = 0; p < node->partitions_len; p++) {
        count_partition(node, census, p);
    }
    return census;
}

void census_free(struct census *census)
{
    free(census->partitions);
    free(census->moves);
    free(census);
}
