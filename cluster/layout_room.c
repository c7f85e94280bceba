/* Counts planned copies against the room of their nodes. */
#include "cluster/layout_room.h"

#include <sys/param.h>

#include "cluster/layout_masks.h"

enum { HEADROOM_SHARE = 8 };

static struct layout_size sum(struct layout_size a, struct layout_size b)
{
    return (struct layout_size){a.rows + b.rows, a.files + b.files};
}

static uint64_t nodes_up(const struct layout_input *in)
{
    uint64_t up = 0;
    for (unsigned i = 0; i < in->nodes_len; i++) {
        const struct layout_input_node *node = &in->nodes[i];
        up |= node->health == LAYOUT_UP && !node->is_gateway && !node->is_leaving ? bit(i) : 0;
    }
    return up;
}

void layout_budget_init(struct layout_budget *budget, const struct layout_input *input)
{
    *budget = (struct layout_budget){.in = input};
    for (unsigned p = 1; p <= input->partitions; p++) {
        for (uint64_t nodes = input->voters[p]; nodes != 0; nodes = rest(nodes)) {
            budget->held[first(nodes)] = sum(budget->held[first(nodes)], input->sizes[p]);
        }
        for (uint64_t nodes = input->learners[p]; nodes != 0; nodes = rest(nodes)) {
            budget->unreserved_rows[first(nodes)] += input->sizes[p].rows;
        }
    }
}

static bool fits(const struct layout_budget *budget, unsigned index, struct layout_size size, enum layout_fit fit)
{
    const struct layout_input_node *node = &budget->in->nodes[index];
    struct layout_size added = sum(budget->reserved[index], size);
    struct layout_size held = fit == LAYOUT_FIT_HEADROOM ? sum(budget->held[index], added) : (struct layout_size){0};
    added.rows += MIN(node->received_bytes, budget->unreserved_rows[index]);
    return !node->reports_room || (layout_bytes(added) + layout_bytes(held) / HEADROOM_SHARE <= node->room_bytes &&
                                   added.rows + held.rows / HEADROOM_SHARE <= node->room.rows &&
                                   (size.files == 0 || added.files <= node->room.files));
}

/* It is unknown how many of its files a learner has already, so they go on while there is any room for files. */
static bool can_finish(const struct layout_budget *budget, unsigned index, struct layout_size size)
{
    const struct layout_input_node *node = &budget->in->nodes[index];
    return !node->reports_room ||
           (budget->reserved[index].rows + size.rows <= node->room.rows && (size.files == 0 || node->room.files > 0));
}

uint64_t layout_budget_fitting(const struct layout_budget *budget, unsigned partition, uint64_t nodes,
                               enum layout_fit fit)
{
    const struct layout_input *in = budget->in;
    uint64_t fitting = nodes & in->voters[partition];
    for (nodes &= ~fitting; nodes != 0; nodes = rest(nodes)) {
        unsigned node = first(nodes);
        bool is_under_way = (in->learners[partition] & bit(node)) != 0;
        if (is_under_way ? can_finish(budget, node, in->sizes[partition])
                         : fits(budget, node, in->sizes[partition], fit)) {
            fitting |= bit(node);
        }
    }
    return fitting;
}

void layout_budget_reserve(struct layout_budget *budget, unsigned partition, unsigned node)
{
    if ((budget->in->voters[partition] & bit(node)) == 0) {
        budget->reserved[node] = sum(budget->reserved[node], budget->in->sizes[partition]);
    }
    if ((budget->in->learners[partition] & bit(node)) != 0) {
        budget->unreserved_rows[node] -= MIN(budget->unreserved_rows[node], budget->in->sizes[partition].rows);
    }
}

/* Returns the nodes that had room. */
static uint64_t reserve_each(struct layout_budget *budget, unsigned partition, uint64_t nodes, enum layout_fit fit)
{
    uint64_t fitting = layout_budget_fitting(budget, partition, nodes, fit);
    for (nodes = fitting; nodes != 0; nodes = rest(nodes)) {
        layout_budget_reserve(budget, partition, first(nodes));
    }
    return fitting;
}

static uint64_t nodes_that_fit_all(const struct layout_budget *budget, const uint64_t *wanted)
{
    struct layout_budget trial = *budget;
    uint64_t too_small = 0;
    for (unsigned p = 1; p <= budget->in->partitions; p++) {
        too_small |= wanted[p] & ~reserve_each(&trial, p, wanted[p], LAYOUT_FIT_TIGHT);
    }
    return ~too_small;
}

bool layout_budget_grant(struct layout_budget *budget, const uint64_t *planned, uint64_t *wanted)
{
    const struct layout_input *in = budget->in;
    for (unsigned p = 1; p <= in->partitions; p++) {
        wanted[p] &= ~reserve_each(budget, p, wanted[p] & (in->voters[p] | in->learners[p]), LAYOUT_FIT_TIGHT);
    }
    uint64_t up = nodes_up(in), large = nodes_that_fit_all(budget, wanted), left = 0;
    for (unsigned live = 0; live <= in->nodes_len; live++) {
        for (unsigned p = 1; p <= in->partitions; p++) {
            if (wanted[p] != 0 && count(in->voters[p] & up) == live) {
                uint64_t exempt = live < in->copies ? large : large & planned[p];
                wanted[p] &= ~reserve_each(budget, p, wanted[p] & exempt, LAYOUT_FIT_TIGHT);
                wanted[p] &= ~reserve_each(budget, p, wanted[p], LAYOUT_FIT_HEADROOM);
                left |= wanted[p];
            }
        }
    }
    return left == 0;
}

/* Before the first sets, a node gets a vote only when it has every partition. A part of them would give it none, and
 * would take the room that it needs for its share later. */
static void block_partial_copies(const struct layout_input *input, uint64_t *blocked)
{
    uint64_t too_small = 0;
    for (unsigned p = 1; p <= input->partitions; p++) {
        too_small |= blocked[p];
    }
    for (unsigned p = 1; p <= input->partitions; p++) {
        blocked[p] |= too_small & ~input->voters[p] & ~input->learners[p];
    }
}

/* The write that reaches a quota exceeds it, so the data of a cluster at its quota fits on no node with the same quota.
 * If such a cluster is down to two voters, only disk space limits the third copy. */
static void waive_quotas_for_repair(struct layout_input *input, uint64_t staying)
{
    uint64_t voters = staying;
    bool is_at_quota = false;
    for (unsigned p = 1; p <= input->partitions; p++) {
        voters &= input->voters[p];
    }
    for (uint64_t nodes = voters; nodes != 0; nodes = rest(nodes)) {
        const struct layout_input_node *node = &input->nodes[first(nodes)];
        is_at_quota = is_at_quota || (node->room.rows == 0 && node->room_bytes > 0);
    }
    for (unsigned i = 0; i < input->nodes_len && is_at_quota && count(voters) == 2; i++) {
        input->nodes[i].room.rows = input->nodes[i].room_bytes;
    }
}

void layout_find_shortage(const struct layout *layout, const struct layout_input *input, struct layout_shortage *out)
{
    struct layout_budget budget;
    uint64_t holders[LAYOUT_PARTITIONS_MAX + 1] = {0}, staying = 0, up = nodes_up(input);
    *out = (struct layout_shortage){0};
    for (unsigned i = 0; i < layout->nodes_len; i++) {
        const struct layout_node *node = &layout->nodes[i];
        staying |= node->is_gateway || node->is_leaving || (node->is_away && layout->sets > 0) ? 0 : bit(i);
    }
    for (unsigned p = 1; p <= input->partitions; p++) {
        out->blocked[p] = holders[p] = layout->sets > 0 ? layout->holders[p] : staying;
    }
    struct layout_input rooms = *input;
    if (!layout->has_sharded) {
        waive_quotas_for_repair(&rooms, staying);
    }
    layout_budget_init(&budget, &rooms);
    (void)layout_budget_grant(&budget, holders, out->blocked);
    if (!layout->has_sharded) {
        block_partial_copies(input, out->blocked);
    }
    for (unsigned p = 1; p <= input->partitions; p++) {
        unsigned placed = count(holders[p] & staying), lacking = count(out->blocked[p] & staying);
        uint64_t others = up & ~holders[p];
        if (layout->sets > 0 && placed < layout->copies && others != 0 &&
            layout_budget_fitting(&budget, p, others, LAYOUT_FIT_HEADROOM) == 0) {
            lacking += layout->copies - placed;
        }
        out->copies[p] = (uint8_t)lacking;
    }
}
