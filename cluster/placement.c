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

/* Those that go: learners first, then voters, the leader itself never. */
static enum placement_step remove_one(const struct placement *placement, struct raft_group_members *out)
{
    const struct raft_group_members *current = placement->current;
    bool self_goes = false;
    for (unsigned role = RAFT_GROUP_LEARNER; role <= RAFT_GROUP_VOTER; role++) {
        for (unsigned i = 0; i < current->len; i++) {
            const struct raft_group_member *member = &current->list[i];
            if (member->role != role || raft_group_members_find(placement->wanted, member->replica) != NULL) {
                continue;
            }
            if (member->replica == placement->self) {
                self_goes = true;
            } else if (role == RAFT_GROUP_LEARNER || count_voters(current) > 2) {
                without(current, i, out);
                return PLACEMENT_CHANGE;
            }
        }
    }
    return self_goes && count_voters(current) > 1 ? PLACEMENT_HAND_OVER : PLACEMENT_NOTHING;
}

static bool add_one(const struct placement *placement, struct raft_group_members *out)
{
    *out = *placement->current;
    for (unsigned i = 0; i < placement->wanted->len && out->len < RAFT_GROUP_MEMBERS_MAX; i++) {
        const struct raft_group_member *member = &placement->wanted->list[i];
        if (raft_group_members_find(placement->current, member->replica) == NULL) {
            out->list[out->len] = *member;
            out->list[out->len++].role = RAFT_GROUP_LEARNER;
            return true;
        }
    }
    return false;
}

/* How little a voter would be missed: 0 if it is healthy. */
static unsigned dispensability(const struct placement *placement, uint64_t replica)
{
    if (!placement->follows_roles && placement->is_lost(placement->ctx, replica)) {
        return 2;
    }
    return placement->is_ready(placement->ctx, replica) ? 0 : 1;
}

static bool is_wanted_as(const struct placement *placement, uint64_t replica, uint8_t role)
{
    const struct raft_group_member *wanted = raft_group_members_find(placement->wanted, replica);
    return wanted != NULL && wanted->role == role;
}

/* Takes the vote of the voter that would be missed least, never the leader's. */
static bool demote_one(const struct placement *placement, struct raft_group_members *out)
{
    struct raft_group_member *chosen = NULL;
    for (unsigned i = 0; i < out->len; i++) {
        struct raft_group_member *member = &out->list[i];
        if (member->role == RAFT_GROUP_VOTER && member->replica != placement->self &&
            (!placement->follows_roles || is_wanted_as(placement, member->replica, RAFT_GROUP_LEARNER)) &&
            (chosen == NULL ||
             dispensability(placement, member->replica) > dispensability(placement, chosen->replica))) {
            chosen = member;
        }
    }
    if (chosen != NULL) {
        chosen->role = RAFT_GROUP_LEARNER;
    }
    return chosen != NULL;
}

static bool promote_one(const struct placement *placement, struct raft_group_members *out)
{
    for (unsigned i = 0; i < out->len; i++) {
        struct raft_group_member *member = &out->list[i];
        if (member->role == RAFT_GROUP_LEARNER && placement->is_ready(placement->ctx, member->replica) &&
            (placement->follows_roles ? is_wanted_as(placement, member->replica, RAFT_GROUP_VOTER)
                                      : placement->holds_all(placement->ctx, member->replica))) {
            member->role = RAFT_GROUP_VOTER;
            return true;
        }
    }
    return false;
}

static bool has_lost_voter(const struct placement *placement)
{
    for (unsigned i = 0; i < placement->current->len; i++) {
        const struct raft_group_member *member = &placement->current->list[i];
        if (member->role == RAFT_GROUP_VOTER && member->replica != placement->self &&
            placement->is_lost(placement->ctx, member->replica)) {
            return true;
        }
    }
    return false;
}

/* By number: one more, or one less. A lost voter is replaced in two steps, and the promotion comes first, so that the
 * group never survives fewer failures than before. */
static bool change_role(const struct placement *placement, struct raft_group_members *out)
{
    unsigned voters = count_voters(placement->current), target = placement_voters(placement->current->len);
    *out = *placement->current;
    if (voters > target) {
        return demote_one(placement, out);
    }
    return (voters < target || has_lost_voter(placement)) && promote_one(placement, out);
}

/* As in wanted: all groups have the same voters in the end, so that any node may lead any of them. */
static enum placement_step follow_role(const struct placement *placement, struct raft_group_members *out)
{
    *out = *placement->current;
    if (promote_one(placement, out) || (count_voters(out) > placement_voters(out->len) && demote_one(placement, out))) {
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
    return change_role(placement, out) ? PLACEMENT_CHANGE : PLACEMENT_NOTHING;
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

uint64_t placement_lead(const struct placement_leaders *leaders)
{
    size_t led;
    uint64_t to = find_least(leaders, &led);
    return to != 0 && count_led(leaders, leaders->self) >= led + 2 ? to : 0;
}

uint64_t placement_transferee(const struct placement_leaders *leaders)
{
    size_t led;
    return find_least(leaders, &led);
}
