/* Computes the next layout from the previous one, so that as little data as possible moves: first the nodes of each
 * set, then the set of each partition, then the nodes that are borrowed. */
#include "cluster/layout.h"

#include <limits.h>
#include <string.h>

/* Partitions trade places for size only if the fullest set uses FILL_MIN of its smallest disk, is FILL_RATIO times as
 * full as the other set, and ends below FILL_GAIN of what it had. */
static const double FILL_MIN = 0.1, FILL_RATIO = 1.2, FILL_GAIN = 0.95;

/* All masks have a bit for each index into the input's nodes. */
struct plan {
    const struct layout_input *in;
    struct layout *out;
    uint64_t usable; /* neither gateways nor leaving */
    uint64_t up, away;
    bool is_frozen;                             /* over a third of the nodes is not up, so none is replaced */
    uint64_t zone_of[LAYOUT_NODES_MAX];         /* the nodes in the zone of each node */
    uint64_t seats[LAYOUT_SETS_MAX + 1];        /* the nodes of each set */
    uint64_t before[LAYOUT_PARTITIONS_MAX + 1]; /* the previous holders */
    /* In how many partitions of each set each node votes. */
    uint16_t votes[LAYOUT_SETS_MAX + 1][LAYOUT_NODES_MAX];
};

static uint64_t bit(unsigned index)
{
    return UINT64_C(1) << index;
}

static unsigned count(uint64_t mask)
{
    return (unsigned)__builtin_popcountll(mask);
}

static unsigned first(uint64_t mask)
{
    return (unsigned)__builtin_ctzll(mask);
}

static uint64_t rest(uint64_t mask)
{
    return mask & (mask - 1);
}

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
}

/* Only nodes that are up make a cluster grow, so a new node that is to replace a lost one causes no other moves. */
static unsigned count_sets(const struct plan *plan, const struct layout *previous)
{
    unsigned copies = plan->in->copies;
    if (copies == LAYOUT_COPIES_ALL || count(previous->sets == 0 ? plan->up : plan->usable) < LAYOUT_NODES_MIN) {
        return 0;
    }
    unsigned possible = count(plan->usable) / copies, sets = count(plan->up) / copies;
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
        while (count(plan->seats[set]) < plan->in->copies) {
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

/* The swap that spreads the zones most, and then saves most copying. Without one, `pairs` and `votes` are 0. */
static struct swap find_swap(const struct plan *plan)
{
    struct swap best = {0};
    uint64_t unseated = spares(plan);
    for (unsigned set = 1; set <= plan->out->sets; set++) {
        for (unsigned other_set = 0; other_set < set; other_set++) {
            uint64_t all_others = (other_set == 0 ? unseated : plan->seats[other_set]) & plan->up;
            for (uint64_t nodes = plan->seats[set] & plan->up; nodes != 0; nodes = rest(nodes)) {
                for (uint64_t others = all_others; others != 0; others = rest(others)) {
                    struct swap swap = rate_swap(plan, set, first(nodes), other_set, first(others));
                    if (swap.pairs < best.pairs || (swap.pairs == best.pairs && swap.votes > best.votes)) {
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

struct load {
    double bytes, disk_bytes; /* of the set's smallest disk */
    unsigned partitions;
};

/* Returns false unless all is in its place, and all disks are known. */
static bool measure_sets(const struct plan *plan, struct load out[LAYOUT_SETS_MAX + 1])
{
    for (unsigned set = 1; set <= plan->out->sets; set++) {
        uint64_t smallest = UINT64_MAX;
        for (uint64_t nodes = plan->seats[set]; nodes != 0; nodes = rest(nodes)) {
            uint64_t bytes = plan->in->nodes[first(nodes)].disk_bytes;
            smallest = bytes < smallest ? bytes : smallest;
        }
        if (smallest == 0 || (plan->seats[set] & ~plan->up) != 0) {
            return false;
        }
        out[set] = (struct load){.disk_bytes = (double)smallest};
    }
    for (unsigned p = 1; p <= plan->in->partitions; p++) {
        unsigned set = plan->out->set_of[p];
        if (plan->in->voters[p] != plan->seats[set]) {
            return false;
        }
        out[set].bytes += (double)plan->in->bytes[p];
        out[set].partitions++;
    }
    return true;
}

static double fill(const struct load *load, double more_bytes)
{
    return (load->bytes + more_bytes) / load->disk_bytes;
}

/* A partition of the fullest set goes to the set `to`, and `back` comes from there unless it is 0. */
struct trade {
    unsigned partition, back, to;
    double fill; /* of the fuller of both sets afterwards */
};

static void find_trade(const struct plan *plan, const struct load *loads, unsigned from, unsigned to,
                       struct trade *best)
{
    const uint8_t *set_of = plan->out->set_of;
    for (unsigned p = 1; p <= plan->in->partitions; p++) {
        for (unsigned back = 0; back <= plan->in->partitions && set_of[p] == from; back++) {
            if (back == 0 ? loads[from].partitions <= loads[to].partitions : set_of[back] != to) {
                continue;
            }
            double bytes = (double)plan->in->bytes[p] - (back == 0 ? 0 : (double)plan->in->bytes[back]);
            double here = fill(&loads[from], -bytes), there = fill(&loads[to], bytes);
            if (here < best->fill && there < best->fill) {
                *best = (struct trade){.partition = p, .back = back, .to = to, .fill = here > there ? here : there};
            }
        }
    }
}

/* One trade at a time, which keeps the numbers of partitions even. */
static void spread_by_size(struct plan *plan)
{
    struct load loads[LAYOUT_SETS_MAX + 1] = {0};
    unsigned from = 1;
    if (!measure_sets(plan, loads)) {
        return;
    }
    for (unsigned set = 2; set <= plan->out->sets; set++) {
        from = fill(&loads[set], 0) > fill(&loads[from], 0) ? set : from;
    }
    double fullest = fill(&loads[from], 0);
    struct trade best = {.fill = fullest * FILL_GAIN};
    for (unsigned to = 1; to <= plan->out->sets && fullest >= FILL_MIN; to++) {
        if (fullest > FILL_RATIO * fill(&loads[to], 0)) {
            find_trade(plan, loads, from, to, &best);
        }
    }
    if (best.partition != 0) {
        plan->out->set_of[best.partition] = (uint8_t)best.to;
    }
    if (best.back != 0) {
        plan->out->set_of[best.back] = (uint8_t)from;
    }
}

/* ---- borrowed nodes ---- */

/* Puts the best of the candidates in the place of each holder that is away: one of another zone, then one that has the
 * data, then the one that holds least. */
static void borrow(struct plan *plan, unsigned partition, uint64_t candidates, unsigned loads[LAYOUT_NODES_MAX])
{
    uint64_t *holders = &plan->out->holders[partition];
    while ((*holders & plan->away) != 0 && (candidates & ~*holders) != 0) {
        uint64_t away = *holders & plan->away, replaced = away & ~plan->before[partition];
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
        *holders ^= bit(first(replaced != 0 ? replaced : away)) | bit(chosen);
        loads[chosen]++;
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
        borrow(plan, p, plan->before[p] & ~plan->away, loads);
    }
    for (unsigned p = 1; p <= plan->in->partitions && !plan->is_frozen; p++) {
        borrow(plan, p, plan->up, loads);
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

bool layout_next(const struct layout *previous, const struct layout_input *input, struct layout *out)
{
    struct plan plan = {.in = input, .out = out};
    *out = (struct layout){.copies = input->copies, .partitions = input->partitions, .nodes_len = input->nodes_len};
    take_nodes(&plan, previous);
    unsigned sets = count_sets(&plan, previous);
    if (sets > 0) {
        take_sets(&plan, previous);
        while (out->sets > sets) {
            dissolve_set(&plan);
        }
        out->sets = sets;
        count_votes(&plan);
        seat_nodes(&plan);
        improve_seats(&plan);
        spread_by_number(&plan);
        spread_by_size(&plan);
        count_votes(&plan);
        improve_seats(&plan);
        name_holders(&plan);
    }
    out->has_sharded = previous->has_sharded || sets > 0;
    bool differs = !are_equal(previous, out);
    out->epoch = previous->epoch + differs;
    return differs;
}
