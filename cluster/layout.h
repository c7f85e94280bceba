/* The layout says which nodes shall hold each data partition. layout_next computes it, without side effects.
 *
 * From LAYOUT_NODES_MIN nodes on, the nodes form disjoint sets of `copies` nodes, and each partition belongs to one
 * set. Nodes that are left over are spares. docs/internals/cluster.md lists the rules. */
#ifndef BELFRY_CLUSTER_LAYOUT_H
#define BELFRY_CLUSTER_LAYOUT_H

#include <stdbool.h>
#include <stdint.h>

enum {
    LAYOUT_NODES_MIN = 6,        /* fewer nodes hold everything; gateways do not count */
    LAYOUT_NODES_MAX = 64,       /* so a set of nodes is a uint64_t, with a bit for each index into `nodes` */
    LAYOUT_PARTITIONS_MAX = 256, /* data partitions; their numbers begin with 1 */
    LAYOUT_SETS_MAX = LAYOUT_NODES_MAX / 3,
    LAYOUT_ZONE_BYTES = 65,
    LAYOUT_COPIES_ALL = 0
};

struct layout_node {
    uint64_t replica;
    char zone[LAYOUT_ZONE_BYTES];
    bool is_gateway;
    bool is_leaving; /* an operator has removed it, and it hands over its partitions */
    bool is_away;    /* lost or draining for long enough to be replaced */
    uint8_t set;     /* from 1 on; 0: a spare or a gateway, or the layout has no sets */
};

struct layout {
    uint64_t epoch;   /* rises with each change; 0: the cluster has no layout yet */
    unsigned copies;  /* 3, 5 or LAYOUT_COPIES_ALL */
    unsigned sets;    /* 0: every node but the gateways holds every partition */
    bool has_sharded; /* this layout or an earlier one has had sets */
    unsigned partitions, nodes_len;
    struct layout_node nodes[LAYOUT_NODES_MAX]; /* sorted by replica */
    /* By partition, if there are sets. The holders are the nodes of the set, with a borrowed node in the place of each
     * one that is away. */
    uint8_t set_of[LAYOUT_PARTITIONS_MAX + 1];
    uint64_t holders[LAYOUT_PARTITIONS_MAX + 1];
};

enum layout_health {
    LAYOUT_UP,
    LAYOUT_UNSURE, /* silent or draining, but not for long: it keeps what it has, and gets nothing new */
    LAYOUT_AWAY
};

/* What is known of the cluster now. */
struct layout_input {
    unsigned copies, partitions, nodes_len;
    struct layout_input_node {
        uint64_t replica;
        char zone[LAYOUT_ZONE_BYTES];
        bool is_gateway, is_leaving;
        enum layout_health health;
        uint64_t disk_bytes;                    /* 0: unknown */
    } nodes[LAYOUT_NODES_MAX];                  /* sorted by replica */
    uint64_t voters[LAYOUT_PARTITIONS_MAX + 1]; /* the nodes that vote in each partition now */
    uint64_t bytes[LAYOUT_PARTITIONS_MAX + 1];  /* of each partition; 0: unknown */
};

/* Computes the layout that follows `previous`, which is all zero if there is none. Returns whether it differs; then its
 * epoch is one higher. */
bool layout_next(const struct layout *previous, const struct layout_input *input, struct layout *out);

/* Returns the index into `nodes`, or -1. */
static inline int layout_find(const struct layout *layout, uint64_t replica)
{
    for (unsigned i = 0; i < layout->nodes_len; i++) {
        if (layout->nodes[i].replica == replica) {
            return (int)i;
        }
    }
    return -1;
}

/* For a layout with sets, and a data partition. */
static inline bool layout_holds(const struct layout *layout, unsigned partition, uint64_t replica)
{
    int index = layout_find(layout, replica);
    return index >= 0 && (layout->holders[partition] >> index & 1) != 0;
}

#endif
