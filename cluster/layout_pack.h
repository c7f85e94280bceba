/* The last resort for copies that fit neither on their set nor on a borrowed node.
 *
 * Sets get their partitions first, so small partitions may take the only room that a large one could use. Placing them
 * all is bin packing. This is the usual heuristic: the largest partition goes first, whatever the sets are.
 *
 * Invariant: it only adds the missing copies, each with headroom, and moves none that exists. Masks are as in
 * layout_room.h. */
#ifndef BELFRY_CLUSTER_LAYOUT_PACK_H
#define BELFRY_CLUSTER_LAYOUT_PACK_H

#include "cluster/layout_types.h"

struct layout_pack {
    const struct layout_input *in;
    uint64_t staying;        /* nodes that may keep their copies */
    uint64_t up;             /* nodes that may get new ones */
    const uint64_t *zone_of; /* by node: the nodes of its zone */
    const uint64_t *before;  /* by partition: the previous holders */
};

/* Replaces the holders of all partitions if it finds room for every copy. Otherwise it changes nothing. */
void layout_pack(const struct layout_pack *pack, uint64_t holders[LAYOUT_PARTITIONS_MAX + 1]);

#endif
