/* Computes the next layout from the previous one, so that as little data as possible moves: first the nodes of each
 * set, then the set of each partition, then the nodes that are borrowed. */
#include "cluster/layout.h"

#include <limits.h>
#include <string.h>

#include "cluster/layout_balance.h"
#include "cluster/layout_masks.h"
#include "cluster/layout_pack.h"
#include "cluster/layout_room.h"

/* All masks have a bit for each index into the input's nodes. */
struct plan {
    const struct layout_input *in;
    struct layout *out;
    uint64_t usable; /* neither gateways nor leaving */
    uint64_t up, away, only_full;
    bool has_returned;                           /* a node that was away is up */
    bool is_frozen;                              /* over a third of the nodes is not up, so none is replaced */
    uint64_t zone_of[LAYOUT_NODES_MAX];          /* the nodes in the zone of each node */
    uint64_t seats[LAYOUT_SETS_MAX + 1];         /* the nodes of each set */
    uint64_t before[LAYOUT_PARTITIONS_MAX + 1];  /* the previous holders */
    uint64_t blocked[LAYOUT_PARTITIONS_MAX + 1]; /* the nodes of its set that have no room for it */
    uint64_t seats_before[LAYOUT_SETS_MAX + 1];
    struct layout_budget budget;
    /* In how many partitions of each set each node votes. */
    uint16_t votes[LAYOUT_SETS_MAX + 1][LAYOUT_NODES_MAX];
};

static uint64_t spares(const struct plan *plan)
{
    uint64_t unseated = plan->usable;
    for (unsigned set = 1; set <= plan->out->sets; set++) {
        unseated &= ~plan->seats[set];
    }
    return unseated;
}

static unsigned count_partitions(const struct plan *plan, unsigned set)
{
    unsigned len = 0;
    for (unsigned p = 1; p <= plan->in->partitions; p++) {
        len += plan->out->set_of[p] == set;
    }
    return len;
}

static void count_votes(struct plan *plan)
{
    memset(plan->votes, 0, sizeof plan->votes);
    for (unsigned p = 1; p <= plan->in->partitions; p++) {
        for (uint64_t voters = plan->in->voters[p]; voters != 0 && plan->out->set_of[p] != 0; voters = rest(voters)) {
            plan->votes[plan->out->set_of[p]][first(voters)]++;
        }
    }
}

/* ---- what stays ---- */

static void take_nodes(struct plan *plan, const struct layout *previous)
{
    const struct layout_input *in = plan->in;
    for (unsigned i = 0; i < in->nodes_len; i++) {
        const struct layout_input_node *node = &in->nodes[i];
        struct layout_node *out = &plan->out->nodes[i];
        int old = layout_find(previous, node->replica);
        bool was_away = old >= 0 && previous->nodes[old].is_away;
        *out = (struct layout_node){.replica = node->replica,
                                    .is_gateway = node->is_gateway,
                                    .is_leaving = node->is_leaving,
                                    .is_away = node->health == LAYOUT_AWAY || (node->health != LAYOUT_UP && was_away)};
        memcpy(out->zone, node->zone, strnlen(node->zone, sizeof out->zone - 1));
        if (!node->is_gateway && !node->is_leaving) {
            plan->usable |= bit(i);
            plan->up |= node->health == LAYOUT_UP ? bit(i) : 0;
            plan->only_full |= node->is_only_full ? bit(i) : 0;
            plan->has_returned = plan->has_returned || (was_away && !out->is_away);
            plan->away |= out->is_away ? bit(i) : 0;
        }
        for (unsigned other = 0; other < in->nodes_len; other++) {
            plan->zone_of[i] |= strcmp(node->zone, in->nodes[other].zone) == 0 ? bit(other) : 0;
        }
    }
    plan->is_frozen = 3 * count(plan->usable & ~plan->up) > count(plan->usable);
}

static void take_sets(struct plan *plan, const struct layout *previous)
{
    plan->out->sets = previous->sets;
    memcpy(plan->out->set_of, previous->set_of, sizeof previous->set_of);
    for (uint64_t nodes = plan->usable; nodes != 0; nodes = rest(nodes)) {
        int old = layout_find(previous, plan->in->nodes[first(nodes)].replica);
        if (old < 0) {
            continue;
        }
        plan->seats[previous->nodes[old].set] |= bit(first(nodes));
        for (unsigned p = 1; p <= plan->in->partitions; p++) {
            plan->before[p] |= (previous->holders[p] >> old & 1) << first(nodes);
        }
    }
    plan->seats[0] = 0;
    memcpy(plan->seats_before, plan->seats, sizeof plan->seats);
}

/* Only nodes that are up make a cluster grow, so a new node that is to replace a lost one causes no other moves.
 * A node that is only full counts too, because growth is its cure. */
static unsigned count_sets(const struct plan *plan, const struct layout *previous)
{
    unsigned copies = plan->in->copies;
    uint64_t present = plan->up | plan->only_full;
    if (copies == LAYOUT_COPIES_ALL || count(previous->sets == 0 ? present : plan->usable) < LAYOUT_NODES_MIN) {
        return 0;
    }
    unsigned possible = count(plan->usable) / copies, sets = count(present) / copies;
    sets = sets > previous->sets ? sets : previous->sets;
    sets = sets < possible ? sets : possible;
    return sets < plan->in->partitions ? sets : plan->in->partitions;
}

/* ---- the nodes of each set ---- */

/* Dissolves the set that has the fewest nodes left. The last set takes its number. */
static void dissolve_set(struct plan *plan)
{
    unsigned last = plan->out->sets--, chosen = last, least = UINT_MAX;
    for (unsigned set = last; set >= 1; set--) {
        unsigned worth =
            count(plan->seats[set] & ~plan->away) * (LAYOUT_PARTITIONS_MAX + 1) + count_partitions(plan, set);
        if (worth < least) {
            least = worth;
            chosen = set;
        }
    }
    plan->seats[chosen] = plan->seats[last];
    plan->seats[last] = 0;
    for (unsigned p = 1; p <= plan->in->partitions; p++) {
        if (plan->out->set_of[p] == chosen) {
            plan->out->set_of[p] = 0;
        } else if (plan->out->set_of[p] == last) {
            plan->out->set_of[p] = (uint8_t)chosen;
        }
    }
}

/* Higher is better: a node that is up, then one of a zone that the set lacks, then one that has the set's data. */
static int fitness(const struct plan *plan, unsigned set, unsigned node)
{
    int health = (plan->up & bit(node)) != 0 ? 2 : (plan->away & bit(node)) == 0;
    int crowd = (int)count(plan->seats[set] & plan->zone_of[node] & ~bit(node));
    return (health * LAYOUT_NODES_MAX - crowd) * (LAYOUT_PARTITIONS_MAX + 1) + plan->votes[set][node];
}

/* sign 1: the fittest of these nodes, which must not be none; -1: the least fit. */
static uint64_t choose(const struct plan *plan, unsigned set, uint64_t nodes, int sign)
{
    unsigned chosen = first(nodes);
    for (; nodes != 0; nodes = rest(nodes)) {
        if (sign * fitness(plan, set, first(nodes)) > sign * fitness(plan, set, chosen)) {
            chosen = first(nodes);
        }
    }
    return bit(chosen);
}

static void seat_nodes(struct plan *plan)
{
    for (unsigned set = 1; set <= plan->out->sets; set++) {
        while (count(plan->seats[set]) > plan->in->copies) {
            plan->seats[set] &= ~choose(plan, set, plan->seats[set], -1);
        }
    }
    for (unsigned set = 1; set <= plan->out->sets; set++) {
        while (count(plan->seats[set]) < plan->in->copies && spares(plan) != 0) {
            plan->seats[set] |= choose(plan, set, spares(plan), 1);
        }
    }
    for (unsigned set = 1; set <= plan->out->sets && !plan->is_frozen; set++) {
        while ((plan->seats[set] & plan->away) != 0 && (spares(plan) & plan->up) != 0) {
            plan->seats[set] &= ~bit(first(plan->seats[set] & plan->away));
            plan->seats[set] |= choose(plan, set, spares(plan) & plan->up, 1);
        }
    }
}

/* Two nodes trade places. Set 0 stands for the spares. */
struct swap {
    unsigned set, node, other_set, other;
    int pairs; /* how many more pairs of nodes then share a set and a zone */
    int votes; /* how many more replicas are then where they shall be */
};

static void add_effect(const struct plan *plan, unsigned set, unsigned goes, unsigned comes, struct swap *swap)
{
    uint64_t stay = plan->seats[set] & ~bit(goes);
    swap->pairs += (int)count(stay & plan->zone_of[comes]) - (int)count(stay & plan->zone_of[goes]);
    swap->votes += plan->votes[set][comes] - plan->votes[set][goes];
}

static struct swap rate_swap(const struct plan *plan, unsigned set, unsigned node, unsigned other_set, unsigned other)
{
    struct swap swap = {.set = set, .node = node, .other_set = other_set, .other = other};
    add_effect(plan, set, node, other, &swap);
    add_effect(plan, other_set, other, node, &swap);
    return swap;
}

/* Doing it twice undoes it. */
static void do_swap(struct plan *plan, const struct swap *swap)
{
    plan->seats[swap->set] ^= bit(swap->node) | bit(swap->other);
    plan->seats[swap->other_set] ^= swap->other_set == 0 ? 0 : bit(swap->node) | bit(swap->other);
}

static bool is_better(struct swap swap, struct swap best, bool may_follow_data)
{
    return swap.pairs < best.pairs ||
           (swap.pairs == best.pairs && swap.votes > best.votes && (swap.pairs < 0 || may_follow_data));
}

/* The swap that spreads the zones most, and then saves most copying. Without one, `pairs` and `votes` are 0. Nodes
 * follow their data only when a seat changes or a node returns: otherwise they would undo layout_balance. */
static struct swap find_swap(const struct plan *plan)
{
    struct swap best = {0};
    bool may_follow_data = plan->has_returned || memcmp(plan->seats, plan->seats_before, sizeof plan->seats) != 0;
    uint64_t unseated = spares(plan);
    for (unsigned set = 1; set <= plan->out->sets; set++) {
        for (unsigned other_set = 0; other_set < set; other_set++) {
            uint64_t all_others = (other_set == 0 ? unseated : plan->seats[other_set]) & plan->up;
            for (uint64_t nodes = plan->seats[set] & plan->up; nodes != 0; nodes = rest(nodes)) {
                for (uint64_t others = all_others; others != 0; others = rest(others)) {
                    struct swap swap = rate_swap(plan, set, first(nodes), other_set, first(others));
                    if (is_better(swap, best, may_follow_data)) {
                        best = swap;
                    }
                }
            }
        }
    }
    return best;
}

/* A spare may fit only into a set that does not need it, and free a node there that another set needs. One spare of
 * each zone is tried. */
static bool swap_twice(struct plan *plan)
{
    bool is_crowded = false;
    for (unsigned set = 1; set <= plan->out->sets; set++) {
        for (uint64_t nodes = plan->seats[set]; nodes != 0; nodes = rest(nodes)) {
            is_crowded = is_crowded || count(plan->seats[set] & plan->zone_of[first(nodes)]) > 1;
        }
    }
    for (uint64_t left = spares(plan) & plan->up; left != 0 && is_crowded; left &= ~plan->zone_of[first(left)]) {
        for (unsigned set = 1; set <= plan->out->sets; set++) {
            uint64_t nodes = plan->seats[set] & plan->up & ~plan->zone_of[first(left)];
            for (; nodes != 0; nodes = rest(nodes)) {
                struct swap opening = rate_swap(plan, set, first(nodes), 0, first(left));
                if (opening.pairs > 0) {
                    continue;
                }
                do_swap(plan, &opening);
                struct swap closing = find_swap(plan);
                if (closing.pairs < 0) {
                    do_swap(plan, &closing);
                    return true;
                }
                do_swap(plan, &opening);
            }
        }
    }
    return false;
}

/* Spreads the zones. It also gives a node that returns its place back, if it has more of the data than its
 * replacement. Each round lowers the pairs, or keeps them and raises the votes, so the loop ends. */
static void improve_seats(struct plan *plan)
{
    for (;;) {
        struct swap swap = find_swap(plan);
        if (swap.set != 0) {
            do_swap(plan, &swap);
        } else if (!swap_twice(plan)) {
            return;
        }
    }
}

/* ---- the set of each partition ---- */

/* Of the partitions of the set `from`, the one of which the set `to` has most replicas already. */
static unsigned choose_partition(const struct plan *plan, unsigned from, unsigned to)
{
    unsigned chosen = 0;
    int most = INT_MIN;
    for (unsigned p = 1; p <= plan->in->partitions; p++) {
        int kept =
            (int)count(plan->in->voters[p] & plan->seats[to]) - (int)count(plan->in->voters[p] & plan->seats[from]);
        if (plan->out->set_of[p] == from && kept > most) {
            most = kept;
            chosen = p;
        }
    }
    return chosen;
}

static void spread_by_number(struct plan *plan)
{
    unsigned lens[LAYOUT_SETS_MAX + 1] = {0};
    for (unsigned p = 1; p <= plan->in->partitions; p++) {
        lens[plan->out->set_of[p]]++;
    }
    for (;;) {
        unsigned from = 1, to = 1;
        for (unsigned set = 2; set <= plan->out->sets; set++) {
            from = lens[set] > lens[from] ? set : from;
            to = lens[set] < lens[to] ? set : to;
        }
        if (lens[0] > 0) {
            from = 0;
        } else if (lens[from] < lens[to] + 2) {
            return;
        }
        plan->out->set_of[choose_partition(plan, from, to)] = (uint8_t)to;
        lens[from]--;
        lens[to]++;
    }
}

/* ---- borrowed nodes ---- */

/* Puts the best of the candidates in the place of each holder that is missing, away or blocked: one of another zone,
 * then one that has the data, then the one that holds least. */
static void borrow(struct plan *plan, unsigned partition, uint64_t candidates, enum layout_fit fit,
                   unsigned loads[LAYOUT_NODES_MAX])
{
    uint64_t *holders = &plan->out->holders[partition];
    uint64_t unfit = plan->away | plan->blocked[partition];
    if (count(*holders & ~unfit) == plan->in->copies) {
        return;
    }
    candidates = layout_budget_fitting(&plan->budget, partition, candidates & ~unfit, fit);
    while (count(*holders & ~unfit) < plan->in->copies && (candidates & ~*holders) != 0) {
        uint64_t away = *holders & unfit, replaced = away & ~plan->before[partition];
        unsigned chosen = 0, least = UINT_MAX;
        for (uint64_t nodes = candidates & ~*holders; nodes != 0; nodes = rest(nodes)) {
            unsigned node = first(nodes), crowd = count(*holders & ~away & plan->zone_of[node]);
            unsigned lacks = (plan->in->voters[partition] & bit(node)) == 0;
            unsigned cost = (2 * crowd + lacks) * (LAYOUT_PARTITIONS_MAX + 1) + loads[node];
            if (cost < least) {
                least = cost;
                chosen = node;
            }
        }
        if (count(*holders) == plan->in->copies) {
            *holders &= ~bit(first(replaced != 0 ? replaced : away));
        }
        *holders |= bit(chosen);
        layout_budget_reserve(&plan->budget, partition, chosen);
        loads[chosen]++;
    }
}

/* Returns whether all nodes have room for the partitions of their sets. */
static bool reserve_room(struct plan *plan)
{
    for (unsigned p = 1; p <= plan->in->partitions; p++) {
        plan->blocked[p] = (plan->out->sets > 0 ? plan->seats[plan->out->set_of[p]] : plan->usable) & ~plan->away;
    }
    layout_budget_init(&plan->budget, plan->in);
    return layout_budget_grant(&plan->budget, plan->before, plan->blocked);
}

/* A voter that no node can replace stays a holder, even if it is leaving. */
static void keep_voters(struct plan *plan, unsigned partition)
{
    uint64_t *holders = &plan->out->holders[partition], voters = plan->in->voters[partition];
    for (; voters != 0 && count(*holders) < plan->in->copies; voters = rest(voters)) {
        *holders |= bit(first(voters));
    }
}

static void name_holders(struct plan *plan)
{
    unsigned loads[LAYOUT_NODES_MAX] = {0};
    for (unsigned set = 1; set <= plan->out->sets; set++) {
        for (uint64_t nodes = plan->seats[set]; nodes != 0; nodes = rest(nodes)) {
            plan->out->nodes[first(nodes)].set = (uint8_t)set;
            loads[first(nodes)] = count_partitions(plan, set);
        }
    }
    for (unsigned p = 1; p <= plan->in->partitions; p++) {
        plan->out->holders[p] = plan->seats[plan->out->set_of[p]];
        uint64_t voters = plan->blocked[p] != 0 ? plan->in->voters[p] & plan->usable : 0;
        borrow(plan, p, plan->before[p], LAYOUT_FIT_TIGHT, loads);
        borrow(plan, p, voters, LAYOUT_FIT_TIGHT, loads);
    }
    bool lacks_room = false;
    for (unsigned p = 1; p <= plan->in->partitions; p++) {
        borrow(plan, p, plan->is_frozen ? 0 : plan->up, LAYOUT_FIT_HEADROOM, loads);
        lacks_room = lacks_room || count(plan->out->holders[p] & ~plan->away & ~plan->blocked[p]) < plan->in->copies;
        keep_voters(plan, p);
    }
    if (lacks_room && !plan->is_frozen) {
        const struct layout_pack pack = {.in = plan->in,
                                         .staying = plan->usable & ~plan->away,
                                         .up = plan->up,
                                         .zone_of = plan->zone_of,
                                         .before = plan->before};
        layout_pack(&pack, plan->out->holders);
    }
}

/* ---- the whole ---- */

static bool are_equal(const struct layout *a, const struct layout *b)
{
    bool equal = a->copies == b->copies && a->sets == b->sets && a->partitions == b->partitions &&
                 a->nodes_len == b->nodes_len && memcmp(a->set_of, b->set_of, sizeof a->set_of) == 0 &&
                 memcmp(a->holders, b->holders, sizeof a->holders) == 0;
    for (unsigned i = 0; i < a->nodes_len && equal; i++) {
        const struct layout_node *x = &a->nodes[i], *y = &b->nodes[i];
        equal = x->replica == y->replica && strcmp(x->zone, y->zone) == 0 && x->is_gateway == y->is_gateway &&
                x->is_leaving == y->is_leaving && x->is_away == y->is_away && x->set == y->set;
    }
    return equal;
}

enum set_count { SETS_BY_NODES, SETS_AS_BEFORE };

/* Returns whether all nodes have room for the partitions of their sets. */
static bool make_plan(const struct layout *previous, const struct layout_input *input, enum set_count set_count,
                      struct layout *out)
{
    struct plan plan = {.in = input, .out = out};
    *out = (struct layout){.copies = input->copies, .partitions = input->partitions, .nodes_len = input->nodes_len};
    take_nodes(&plan, previous);
    unsigned sets = set_count == SETS_AS_BEFORE ? previous->sets : count_sets(&plan, previous);
    if (sets == 0) {
        return previous->sets == 0 || reserve_room(&plan);
    }
    take_sets(&plan, previous);
    while (out->sets > sets) {
        dissolve_set(&plan);
    }
    out->sets = sets;
    count_votes(&plan);
    seat_nodes(&plan);
    improve_seats(&plan);
    if (sets != previous->sets) { /* else uneven numbers are the work of layout_balance */
        spread_by_number(&plan);
        count_votes(&plan);
        improve_seats(&plan);
    }
    bool fits = reserve_room(&plan);
    name_holders(&plan);
    return fits;
}

bool layout_next(const struct layout *previous, const struct layout_input *input, struct layout *out)
{
    bool fits = make_plan(previous, input, SETS_BY_NODES, out);
    if (!fits && out->sets < previous->sets && input->copies == previous->copies) {
        (void)make_plan(previous, input, SETS_AS_BEFORE, out); /* a set stays incomplete, and borrows what it can */
    } else if (input->may_balance && are_equal(previous, out) && layout_balance(out, input)) {
        const struct layout balanced = *out;
        (void)make_plan(&balanced, input, SETS_AS_BEFORE, out);
    }
    out->has_sharded = previous->has_sharded || out->sets > 0;
    bool differs = !are_equal(previous, out);
    out->epoch = previous->epoch + differs;
    return differs;
}
