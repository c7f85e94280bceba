/* The layout, and the input from which layout.h computes it. */
#ifndef BELFRY_CLUSTER_LAYOUT_TYPES_H
#define BELFRY_CLUSTER_LAYOUT_TYPES_H

#include <stdbool.h>
#include <stdint.h>

enum {
    LAYOUT_NODES_MIN = 6,        /* fewer nodes hold everything; gateways do not count */
    LAYOUT_NODES_MAX = 64,       /* so a set of nodes is a uint64_t, with a bit for each index into `nodes` */
    LAYOUT_PARTITIONS_MAX = 256, /* data partitions; their numbers begin with 1 */
    LAYOUT_SETS_MAX = LAYOUT_NODES_MAX / 3,
    LAYOUT_ZONE_BYTES = 65,
    LAYOUT_LOAD_PERIODS = 10,
    LAYOUT_LOAD_UNIT_BYTES = 8192, /* so many written bytes weigh as much as one applied entry */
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
     * one that is away, missing, or without room for the partition. */
    uint8_t set_of[LAYOUT_PARTITIONS_MAX + 1];
    uint64_t holders[LAYOUT_PARTITIONS_MAX + 1];
};

enum layout_health {
    LAYOUT_UP,
    LAYOUT_UNSURE, /* silent or draining, but not for long: it keeps what it has, and gets nothing new */
    LAYOUT_AWAY
};

struct layout_size {
    uint64_t rows, files; /* bytes in the state file, and of uploads */
};

static inline uint64_t layout_bytes(struct layout_size size)
{
    return size.rows + size.files;
}

/* What is known of the cluster now. */
struct layout_input {
    unsigned copies, partitions, nodes_len;
    struct layout_input_node {
        uint64_t replica;
        char zone[LAYOUT_ZONE_BYTES];
        bool is_gateway, is_leaving;
        enum layout_health health;
        bool is_only_full; /* it would be up if it had space, which a further set may give it */
        /* Its room in all, and for each kind of data. That includes `received_bytes`, the rows that it has received as
         * a learner. A node that reports none is taken to have enough. */
        bool reports_room;
        uint64_t room_bytes, received_bytes;
        struct layout_size room;
    } nodes[LAYOUT_NODES_MAX]; /* sorted by replica */
    /* By partition. Sizes and loads are 0 if they are unknown. */
    uint64_t voters[LAYOUT_PARTITIONS_MAX + 1], learners[LAYOUT_PARTITIONS_MAX + 1];
    struct layout_size sizes[LAYOUT_PARTITIONS_MAX + 1];
    uint32_t loads[LAYOUT_PARTITIONS_MAX + 1][LAYOUT_LOAD_PERIODS]; /* per minute */
    bool may_balance; /* partitions may move for their bytes or load (layout_balance.h) */
};

#endif
