/* Places missing copies in the order of decreasing size. */
#include "cluster/layout_pack.h"

#include <string.h>

#include "cluster/layout_masks.h"
#include "cluster/layout_room.h"

/* They are tried in this order. The first keeps a packing stable while its copies are made. */
enum strategy { AS_BEFORE, WORST_FIT, BEST_FIT, STRATEGIES };

struct packing {
    const struct layout_pack *pack;
    enum strategy strategy;
    struct layout_budget budget;
    uint64_t holders[LAYOUT_PARTITIONS_MAX + 1];
};

/* Returns the largest partition that has no holders yet, or 0. */
static unsigned find_largest(const struct packing *packing)
{
    const struct layout_input *in = packing->pack->in;
    unsigned largest = 0;
    for (unsigned p = 1; p <= in->partitions; p++) {
        if (packing->holders[p] == 0 &&
            (largest == 0 || layout_bytes(in->sizes[p]) > layout_bytes(in->sizes[largest]))) {
            largest = p;
        }
    }
    return largest;
}

static double room_left(const struct packing *packing, unsigned node)
{
    return (double)packing->pack->in->nodes[node].room.rows - (double)layout_bytes(packing->budget.reserved[node]);
}

static uint64_t prefer(uint64_t nodes, uint64_t better)
{
    return (nodes & better) != 0 ? nodes & better : nodes;
}

static unsigned choose(const struct packing *packing, unsigned partition, uint64_t nodes)
{
    const struct layout_pack *pack = packing->pack;
    uint64_t same_zone = 0;
    for (uint64_t holders = packing->holders[partition]; holders != 0; holders = rest(holders)) {
        same_zone |= pack->zone_of[first(holders)];
    }
    nodes = prefer(nodes, pack->in->voters[partition]);
    if (packing->strategy == AS_BEFORE) {
        nodes = prefer(nodes, pack->before[partition]);
    }
    nodes = prefer(nodes, ~same_zone);
    unsigned chosen = first(nodes);
    for (; nodes != 0; nodes = rest(nodes)) {
        double more = room_left(packing, first(nodes)) - room_left(packing, chosen);
        if (packing->strategy == BEST_FIT ? more < 0 : more > 0) {
            chosen = first(nodes);
        }
    }
    return chosen;
}

static bool place_all(struct packing *packing)
{
    const struct layout_pack *pack = packing->pack;
    for (unsigned p = find_largest(packing); p != 0; p = find_largest(packing)) {
        uint64_t nodes = pack->up | (pack->staying & pack->in->voters[p]);
        nodes = layout_budget_fitting(&packing->budget, p, nodes, LAYOUT_FIT_HEADROOM);
        if (count(nodes) < pack->in->copies) {
            return false;
        }
        while (count(packing->holders[p]) < pack->in->copies) {
            unsigned node = choose(packing, p, nodes & ~packing->holders[p]);
            packing->holders[p] |= bit(node);
            layout_budget_reserve(&packing->budget, p, node);
        }
    }
    return true;
}

void layout_pack(const struct layout_pack *pack, uint64_t holders[LAYOUT_PARTITIONS_MAX + 1])
{
    for (enum strategy strategy = AS_BEFORE; strategy < STRATEGIES; strategy++) {
        struct packing packing = {.pack = pack, .strategy = strategy};
        layout_budget_init(&packing.budget, pack->in);
        if (place_all(&packing)) {
            memcpy(holders, packing.holders, sizeof packing.holders);
            return;
        }
    }
}
