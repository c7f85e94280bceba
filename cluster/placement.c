#include "cluster/placement.h"

#include <stdlib.h>

unsigned placement_voters(unsigned members)
{
    static const unsigned voters[] = {0, 1, 2, 3, 3, 5};
    return voters[members < ARRAY_LEN(voters) ? members : ARRAY_LEN(voters) - 1];
}

static int by_replica(const void *a, const void *b)
{
    uint64_t x = ((const struct raft_group_member *)a)->replica, y = ((const struct raft_group_member *)b)->replica;
    return (x > y) - (x < y);
}

void placement_found(struct raft_group_members *members)
{
    qsort(members->list, members->len, sizeof members->list[0], by_replica);
    for (unsigned i = 0; i < members->len; i++) {
        members->list[i].role = i < placement_voters(members->len) ? RAFT_GROUP_VOTER : RAFT_GROUP_LEARNER;
    }
}

/* ---- membership ---- */

static unsigned count_voters(const struct raft_group_members *members)
{
    unsigned voters = 0;
    for (unsigned i = 0; i < members->len; i++) {
        voters += members->list[i].role == RAFT_GROUP_VOTER;
    }
    return voters;
}

static void without(const struct raft_group_members *from, unsigned at, struct raft_group_members *out)
{
    *out = *from;
    out->len--;
    memmove(&out->list[at], &out->list[at + 1], (out->len - at) * sizeof out->list[0]);
}

static bool is_live(const struct placement *placement, uint64_t replica)
{
    return replica == placement->self || placement->is_live(placement->ctx, replica);
}

/* A membership takes effect when it is appended, so one without a live majority can never be undone. */
static bool has_live_majority(const struct placement *placement, const struct raft_group_members *members)
{
    unsigned live = 0;
    for (unsigned i = 0; i < members->len; i++) {
        live += members->list[i].role == RAFT_GROUP_VOTER && is_live(placement, members->list[i].replica);
    }
    return live > count_voters(members) / 2;
}

/* Returns false, and changes nothing, if the index is -1 or the group needs that vote. */
static bool demote(const struct placement *placement, int index, struct raft_group_members *out)
{
    if (index < 0 || count_voters(out) <= 2) {
        return false;
    }
    out->list[index].role = RAFT_GROUP_LEARNER;
    if (has_live_majority(placement, out)) {
        return true;
    }
    out->list[index].role = RAFT_GROUP_VOTER;
    return false;
}

static bool is_wanted(const struct placement *placement, uint64_t replica)
{
    return raft_group_members_find(placement->wanted, replica) != NULL;
}

static bool remove_learner(const struct placement *placement, struct raft_group_members *out)
{
    for (unsigned i = 0; i < placement->current->len; i++) {
        const struct raft_group_member *member = &placement->current->list[i];
        if (member->role == RAFT_GROUP_LEARNER && !is_wanted(placement, member->replica)) {
            without(placement->current, i, out);
            return true;
        }
    }
    return false;
}

/* Demotes an unwanted voter other than the leader: a live one, or one that is down. */
static bool demote_unwanted(const struct placement *placement, bool live, struct raft_group_members *out)
{
    *out = *placement->current;
    for (unsigned i = 0; i < out->len; i++) {
        uint64_t replica = out->list[i].replica;
        if (out->list[i].role == RAFT_GROUP_VOTER && replica != placement->self && !is_wanted(placement, replica) &&
            is_live(placement, replica) == live && demote(placement, (int)i, out)) {
            return true;
        }
    }
    return false;
}

static bool has_successor(const struct placement *placement)
{
    for (unsigned i = 0; i < placement->current->len; i++) {
        uint64_t replica = placement->current->list[i].replica;
        if (placement->current->list[i].role == RAFT_GROUP_VOTER && is_wanted(placement, replica) &&
            is_live(placement, replica) && (placement->follows_roles || !placement->is_lost(placement->ctx, replica))) {
            return true;
        }
    }
    return false;
}

/* A voter is demoted before it is removed: a direct removal needs every other voter to be up (raft_group_change.c).
 * A leader that goes keeps leading until it has promoted a successor. */
static enum placement_step remove_one(const struct placement *placement, struct raft_group_members *out)
{
    if (remove_learner(placement, out) || demote_unwanted(placement, false, out) ||
        demote_unwanted(placement, true, out)) {
        return PLACEMENT_CHANGE;
    }
    return !is_wanted(placement, placement->self) && has_successor(placement) ? PLACEMENT_HAND_OVER : PLACEMENT_NOTHING;
}

static bool add_one(const struct placement *placement, struct raft_group_members *out)
{
    *out = *placement->current;
    for (unsigned i = 0; i < placement->wanted->len && out->len < RAFT_GROUP_MEMBERS_MAX; i++) {
        const struct raft_group_member *member = &placement->wanted->list[i];
        if (raft_group_members_find(placement->current, member->replica) == NULL &&
            (!placement->follows_roles || placement->may_add(placement->ctx, member->replica))) {
            out->list[out->len] = *member;
            out->list[out->len++].role = RAFT_GROUP_LEARNER;
            return true;
        }
    }
    return false;
}

static bool is_barred(const struct placement *placement, unsigned index)
{
    return (placement->barred >> index & 1) != 0;
}

/* How many voters are in that member's zone. */
static unsigned crowd(const struct placement *placement, unsigned index)
{
    unsigned voters = 0;
    for (unsigned i = 0; i < placement->current->len && placement->zones != NULL; i++) {
        voters +=
            placement->current->list[i].role == RAFT_GROUP_VOTER && placement->zones[i] == placement->zones[index];
    }
    return voters;
}

enum dispensability { VOTER_HEALTHY, VOTER_UNREADY, VOTER_BARRED, VOTER_LOST };

/* How little a voter would be missed. */
static enum dispensability dispensability(const struct placement *placement, unsigned index)
{
    uint64_t replica = placement->current->list[index].replica;
    if (!placement->follows_roles && placement->is_lost(placement->ctx, replica)) {
        return VOTER_LOST;
    }
    if (is_barred(placement, index)) {
        return VOTER_BARRED;
    }
    return placement->is_ready(placement->ctx, replica) ? VOTER_HEALTHY : VOTER_UNREADY;
}

static bool is_wanted_as(const struct placement *placement, uint64_t replica, uint8_t role)
{
    const struct raft_group_member *wanted = raft_group_members_find(placement->wanted, replica);
    return wanted != NULL && wanted->role == role;
}

/* Returns the index of the voter that would be missed least, never the leader's; or -1. */
static int find_dispensable(const struct placement *placement)
{
    int chosen = -1;
    unsigned most = 0;
    for (unsigned i = 0; i < placement->current->len; i++) {
        const struct raft_group_member *member = &placement->current->list[i];
        if (member->role != RAFT_GROUP_VOTER || member->replica == placement->self ||
            (placement->follows_roles && is_wanted_as(placement, member->replica, RAFT_GROUP_VOTER))) {
            continue;
        }
        unsigned rank = dispensability(placement, i) * RAFT_GROUP_MEMBERS_MAX + crowd(placement, i);
        if (chosen < 0 || rank > most) {
            chosen = (int)i;
            most = rank;
        }
    }
    return chosen;
}

/* Returns the index of a learner that may have a vote, from the zone with the fewest voters; or -1. */
static int find_promotable(const struct placement *placement)
{
    int chosen = -1;
    for (unsigned i = 0; i < placement->current->len; i++) {
        const struct raft_group_member *member = &placement->current->list[i];
        if (member->role == RAFT_GROUP_LEARNER && !is_barred(placement, i) &&
            (chosen < 0 || crowd(placement, i) < crowd(placement, (unsigned)chosen)) &&
            placement->is_ready(placement->ctx, member->replica) &&
            (placement->follows_roles ? is_wanted_as(placement, member->replica, RAFT_GROUP_VOTER)
                                      : placement->holds_all(placement->ctx, member->replica))) {
            chosen = (int)i;
        }
    }
    return chosen;
}

static bool set_role(struct raft_group_members *out, int index, uint8_t role)
{
    if (index >= 0) {
        out->list[index].role = role;
    }
    return index >= 0;
}

/* The number of voters that are ready, without that one. */
static unsigned count_ready_without(const struct placement *placement, uint64_t replica)
{
    unsigned ready = 0;
    for (unsigned i = 0; i < placement->current->len; i++) {
        const struct raft_group_member *member = &placement->current->list[i];
        ready += member->role == RAFT_GROUP_VOTER && member->replica != replica &&
                 (member->replica == placement->self || placement->is_ready(placement->ctx, member->replica));
    }
    return ready;
}

static bool keeps_majority_without(const struct placement *placement, uint64_t replica)
{
    return count_ready_without(placement, replica) > (count_voters(placement->current) - 1) / 2;
}

static bool is_self_barred(const struct placement *placement)
{
    const struct raft_group_member *self = raft_group_members_find(placement->current, placement->self);
    return self != NULL && is_barred(placement, (unsigned)(self - placement->current->list));
}

/* Whether a voter shall make room for that learner: it is lost, barred, or in a zone that has too many voters. */
static bool is_replacement_due(const struct placement *placement, unsigned learner)
{
    int voter = find_dispensable(placement);
    if (voter < 0) {
        return false;
    }
    enum dispensability how = dispensability(placement, (unsigned)voter);
    return how >= VOTER_BARRED ||
           (how == VOTER_HEALTHY && crowd(placement, (unsigned)voter) >= crowd(placement, learner) + 2);
}

/* By number: one more, or one less. A voter is replaced in two steps, and the promotion comes first, so that the group
 * never survives fewer failures than before. */
static enum placement_step change_role(const struct placement *placement, struct raft_group_members *out)
{
    const struct raft_group_members *current = placement->current;
    unsigned eligible = current->len - (unsigned)__builtin_popcountll(placement->barred);
    unsigned voters = count_voters(current), target = placement_voters(eligible), barred_voters = 0;
    *out = *current;
    for (unsigned i = 0; i < current->len; i++) {
        barred_voters += current->list[i].role == RAFT_GROUP_VOTER && is_barred(placement, i);
    }
    int voter = voters > target && voters > 2 ? find_dispensable(placement) : -1;
    enum dispensability how = voter < 0 ? VOTER_HEALTHY : dispensability(placement, (unsigned)voter);
    bool is_due = barred_voters == 0 || how == VOTER_LOST ||
                  (how == VOTER_BARRED && keeps_majority_without(placement, current->list[voter].replica));
    if (is_due && demote(placement, voter, out)) {
        return PLACEMENT_CHANGE;
    }
    int learner = find_promotable(placement);
    if (learner >= 0 &&
        (voters - barred_voters < target || (voters == target && is_replacement_due(placement, (unsigned)learner)))) {
        out->list[learner].role = RAFT_GROUP_VOTER;
        return PLACEMENT_CHANGE;
    }
    return is_self_barred(placement) && voters > barred_voters ? PLACEMENT_HAND_OVER : PLACEMENT_NOTHING;
}

/* As in wanted: all groups have the same voters in the end, so that any node may lead any of them. */
static enum placement_step follow_role(const struct placement *placement, struct raft_group_members *out)
{
    *out = *placement->current;
    if (set_role(out, find_promotable(placement), RAFT_GROUP_VOTER) ||
        (count_voters(out) > placement_voters(out->len) && demote(placement, find_dispensable(placement), out))) {
        return PLACEMENT_CHANGE;
    }
    return is_wanted_as(placement, placement->self, RAFT_GROUP_LEARNER) ? PLACEMENT_HAND_OVER : PLACEMENT_NOTHING;
}

enum placement_step placement_next(const struct placement *placement, struct raft_group_members *out)
{
    enum placement_step step = remove_one(placement, out);
    if (step != PLACEMENT_NOTHING) {
        return step;
    }
    if (add_one(placement, out)) {
        return PLACEMENT_CHANGE;
    }
    if (placement->follows_roles) {
        return follow_role(placement, out);
    }
    return change_role(placement, out);
}

/* ---- moves ---- */

/* Whether the group can do without that voter. A live one stays until as many others are live as it shall have. */
static bool can_spare(const struct placement *placement, uint64_t replica)
{
    unsigned voters = count_voters(placement->current), target = count_voters(placement->wanted);
    bool is_ready = replica == placement->self || placement->is_ready(placement->ctx, replica);
    return voters > target && voters > 2 && keeps_majority_without(placement, replica) &&
           (!is_ready || count_ready_without(placement, replica) >= target);
}

static bool advance_holder(const struct placement *placement, const struct raft_group_member *holder,
                           struct raft_group_members *out)
{
    const struct raft_group_member *member = raft_group_members_find(out, holder->replica);
    if (member == NULL && out->len < RAFT_GROUP_MEMBERS_MAX && placement->may_add(placement->ctx, holder->replica)) {
        out->list[out->len] = *holder;
        out->list[out->len++].role = RAFT_GROUP_LEARNER;
        return true;
    }
    return member != NULL && member->role == RAFT_GROUP_LEARNER && holder->role == RAFT_GROUP_VOTER &&
           placement->is_ready(placement->ctx, holder->replica) &&
           placement->holds_all(placement->ctx, holder->replica) &&
           set_role(out, (int)(member - out->list), RAFT_GROUP_VOTER);
}

enum placement_step placement_move(const struct placement *placement, struct raft_group_members *out)
{
    int voter = find_dispensable(placement);
    *out = *placement->current;
    if (voter >= 0 && can_spare(placement, out->list[voter].replica)) {
        out->list[voter].role = RAFT_GROUP_LEARNER;
        return PLACEMENT_CHANGE;
    }
    for (unsigned i = 0; i < placement->wanted->len; i++) {
        if (advance_holder(placement, &placement->wanted->list[i], out)) {
            return PLACEMENT_CHANGE;
        }
    }
    if (remove_learner(placement, out)) {
        return PLACEMENT_CHANGE;
    }
    /* The leader goes last, because a new leader begins the installs again. */
    bool is_done = count_ready_without(placement, placement->self) >= count_voters(placement->wanted);
    return is_done && !is_wanted_as(placement, placement->self, RAFT_GROUP_VOTER) ? PLACEMENT_HAND_OVER
                                                                                  : PLACEMENT_NOTHING;
}

/* ---- leaders ---- */

static size_t count_led(const struct placement_leaders *leaders, uint64_t replica)
{
    size_t led = 0;
    for (size_t i = 0; i < leaders->len; i++) {
        led += leaders->leaders[i] == replica;
    }
    return led;
}

/* Of those who may take over, who leads fewest. */
static uint64_t find_least(const struct placement_leaders *leaders, size_t *led)
{
    uint64_t least = 0;
    *led = SIZE_MAX;
    for (unsigned i = 0; i < leaders->members->len; i++) {
        const struct raft_group_member *member = &leaders->members->list[i];
        size_t count = count_led(leaders, member->replica);
        if (member->role == RAFT_GROUP_VOTER && member->replica != leaders->self && count < *led &&
            leaders->can_lead(leaders->ctx, member->replica)) {
            *led = count;
            least = member->replica;
        }
    }
    return least;
}

/* A group with less than GROUP_LOAD_MIN counts as idle. A node sheds load if it leads NODE_LOAD_MIN, and OVERLOAD times
 * the voters' average. The group must have SHED_MIN of the node's load, and the target end below TARGET_MAX of it. */
static const double GROUP_LOAD_MIN = 60, NODE_LOAD_MIN = 1200, OVERLOAD = 1.3, SHED_MIN = 0.02, TARGET_MAX = 0.85;

static double load_of(const struct placement_leaders *leaders, size_t group)
{
    return leaders->loads != NULL && leaders->loads[group] >= GROUP_LOAD_MIN ? leaders->loads[group] : 0;
}

static double load_led(const struct placement_leaders *leaders, uint64_t replica)
{
    double load = 0;
    for (size_t i = 0; i < leaders->len; i++) {
        load += leaders->leaders[i] == replica ? load_of(leaders, i) : 0;
    }
    return load;
}

static uint64_t lead_by_load(const struct placement_leaders *leaders)
{
    double own = load_led(leaders, leaders->self), moved = load_of(leaders, leaders->group);
    double total = own, least = TARGET_MAX * own - moved;
    unsigned voters = 1;
    uint64_t to = 0;
    for (unsigned i = 0; i < leaders->members->len; i++) {
        const struct raft_group_member *member = &leaders->members->list[i];
        if (member->role != RAFT_GROUP_VOTER || member->replica == leaders->self ||
            !leaders->can_lead(leaders->ctx, member->replica)) {
            continue;
        }
        double load = load_led(leaders, member->replica);
        total += load;
        voters++;
        if (load < least) {
            least = load;
            to = member->replica;
        }
    }
    return own >= NODE_LOAD_MIN && own * voters > OVERLOAD * total && moved >= SHED_MIN * own ? to : 0;
}

/* Evening out the numbers never makes the load less even, so the two rules do not undo each other. */
uint64_t placement_lead(const struct placement_leaders *leaders)
{
    size_t led;
    uint64_t to = find_least(leaders, &led);
    double moved = load_of(leaders, leaders->group);
    if (to != 0 && count_led(leaders, leaders->self) >= led + 2 &&
        (moved == 0 || load_led(leaders, to) + moved <= load_led(leaders, leaders->self))) {
        return to;
    }
    return leaders->may_shed_load && moved > 0 ? lead_by_load(leaders) : 0;
}

uint64_t placement_transferee(const struct placement_leaders *leaders)
{
    size_t led;
    return find_least(leaders, &led);
}
