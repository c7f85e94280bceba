/* Decides which new copies of partitions fit on their nodes, without side effects. Masks have a bit for each index
 * into the input's nodes, and arrays of masks are indexed by partition.
 *
 * A copy normally leaves headroom: an eighth of what its node then holds. With less, the node would begin to refuse its
 * largest account (docs/operations/disk-space.md). */
#ifndef BELFRY_CLUSTER_LAYOUT_ROOM_H
#define BELFRY_CLUSTER_LAYOUT_ROOM_H

#include "cluster/layout_types.h"

/* Space that a node will get back from partitions that leave it never counts. A node's room includes the rows that it
 * has received as a learner, so other copies may use that part only once the learner's whole copy is reserved. */
struct layout_budget {
    const struct layout_input *in;
    struct layout_size held[LAYOUT_NODES_MAX];     /* the partitions in which the node votes */
    struct layout_size reserved[LAYOUT_NODES_MAX]; /* the copies that it is to get */
    uint64_t unreserved_rows[LAYOUT_NODES_MAX];    /* of its copies under way that are not among those */
};

enum layout_fit { LAYOUT_FIT_TIGHT, LAYOUT_FIT_HEADROOM };

void layout_budget_init(struct layout_budget *budget, const struct layout_input *input);
/* Returns those of the nodes that vote in the partition or have room for it. */
uint64_t layout_budget_fitting(const struct layout_budget *budget, unsigned partition, uint64_t nodes,
                               enum layout_fit fit);
void layout_budget_reserve(struct layout_budget *budget, unsigned partition, unsigned node);
/* Reserves room for the `wanted` copies: first for those under way, then for the partitions with the fewest live
 * voters. Leaves in `wanted` those that do not fit, and returns whether there are none. If all that is wanted of a node
 * fits, repairs and `planned` copies need no headroom, so a node can be replaced by one of its size. */
bool layout_budget_grant(struct layout_budget *budget, const uint64_t *planned, uint64_t *wanted);

struct layout_shortage {
    uint64_t blocked[LAYOUT_PARTITIONS_MAX + 1]; /* holders that have no room for their copy */
    uint8_t copies[LAYOUT_PARTITIONS_MAX + 1];   /* these, and the copies for which no node can be borrowed */
};
/* Finds the copies that wait for room. The layout and the input must list the same nodes. */
void layout_find_shortage(const struct layout *layout, const struct layout_input *input, struct layout_shortage *out);

#endif
